-- Return the schema number of the Relay version that owns this session.
--
-- Versions 0.1.0 and 0.2.0 announce none. Remove `unannounced_schema` when support for upgrades from 0.2.0 ends.
create or replace function session_schema() returns integer language plpgsql stable as $$
declare
    announced integer := nullif(current_setting('relay.schema', true), '');
begin
    if announced is not null then
        return announced;
    end if;
    return (select number from unannounced_schema);
end $$;
