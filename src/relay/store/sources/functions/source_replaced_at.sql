-- Return when a source's name last passed to another account's secret, or null if it never did.
--
-- Earlier events may be another account's, such as test events before a live source, so the new secret must not sign them.
-- Releases before 0.5.0 did not compare secrets, so a source that they created continues all of its predecessors.
create or replace function source_replaced_at(p_tenant text, p_name text) returns timestamptz
language plpgsql stable as $$
declare
    names constant text[] := array[p_name, p_name || ':' || p_tenant];
    latest sources;
begin
    select * into latest from sources s where s.tenant = p_tenant and s.name = any (names) and s.removed_at is null;
    if not found then
        select * into latest from sources s where s.tenant = p_tenant and s.name = any (names) and s.removed_at is not null
        order by s.removed_at desc limit 1;
    end if;
    if latest.secret_id is null or latest.url_token is null then  -- It signs nothing.
        return null;
    end if;
    return (
        with earlier as materialized (
            select s.created_at, s.removed_at, s.taken_over_at, s.is_continued, s.provider, s.created_since_0_5 from sources s
            where s.tenant = p_tenant and s.name = any (names) and s.removed_at is not null and s.id <> latest.id
        )
        select greatest(latest.taken_over_at, max(s.taken_over_at), max(s.removed_at) filter (
            where not s.is_continued and latest.created_since_0_5
              and s.created_at >= (select coalesce(max(o.created_at), '-infinity') from earlier o
                                   where o.provider is not null and not o.created_since_0_5)))
        from earlier s);
end $$;
