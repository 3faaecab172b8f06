-- Return the schema number that identifies a release. Until a version is released, this is its first migration.
create or replace function release_schema(p_release text) returns integer language sql immutable as $$
    select case p_release
        when '0.1.0' then 41 when '0.2.0' then 66 when '0.3.0' then 113 when '0.4.0' then 131 when '0.5.0' then 182
        when '0.6.0' then 194 when '0.7.0' then 203 when '0.8.0' then 211 when '0.9.0' then 214 when '0.10.0' then 220
        when '0.11.0' then 227 when '0.12.0' then 248
        when '0.13.0' then 268
        when '0.14.0' then 281
        when '0.15.0' then 282
    end
$$;
