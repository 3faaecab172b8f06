-- Return when the database was upgraded to a release, or null if it was created with that release or a later one.
create or replace function upgraded_at(p_release text) returns timestamptz language sql stable as $$
    select nullif((select m.applied_at from schema_migrations m where m.number = release_schema(p_release)),
                  (select m.applied_at from schema_migrations m where m.number = 1))
$$;
