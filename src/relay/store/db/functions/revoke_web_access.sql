-- Revoke the default privileges that a new table gave to PUBLIC, which is grantee 0, and to web roles.
create or replace function revoke_web_access(p_table regclass) returns void language plpgsql as $$
declare
    grantees constant text := (
        select string_agg(distinct case g.grantee when 0 then 'public' else g.grantee::regrole::text end, ', ')
        from pg_class c, aclexplode(c.relacl) g
        where c.oid = p_table and (g.grantee = 0 or g.grantee in (select w.oid from web_roles() w)));
begin
    if grantees is not null then
        execute format('revoke all on %s from %s', p_table, grantees);
    end if;
end $$;
