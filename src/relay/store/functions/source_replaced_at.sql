-- Return when a source's name last passed to another secret by deletion, or null if it never did.
--
-- Earlier events may be another account's, such as test events before a live source, so the new secret must not sign them.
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
    return (select max(s.removed_at) from sources s
            where s.tenant = p_tenant and s.name = any (names) and s.removed_at is not null
              and s.id <> latest.id and not s.is_continued);
end $$;
