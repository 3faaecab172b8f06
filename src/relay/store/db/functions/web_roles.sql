-- Return the OIDs and quoted names of the roles that an HTTP API such as PostgREST gives to its visitors.
--
-- Supabase's `service_role` is for trusted servers, and is recognized by its bypass of row-level security.
-- db/migrate/access.py runs this body before the function exists. The Python client's `_tables.py` has the same rule.
create or replace function web_roles() returns table (oid oid, name text) language sql stable as $$
    select r.oid, quote_ident(r.rolname) as name from pg_roles r
    where r.rolname <> current_user and not r.rolsuper
      and (r.rolname in ('anon', 'anonymous', 'authenticated', 'web_anon')
           or not r.rolbypassrls
              and r.oid in (select m.roleid from pg_auth_members m where m.member = to_regrole('authenticator')))
$$;
