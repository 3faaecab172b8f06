-- Return when a source last accepted an event, or null if it never has. A vendor's duplicate counts too.
--
-- Gateways record a vendor's latest event. An application's is looked up instead, which costs its requests nothing.
create or replace function last_accepted_at(s sources) returns timestamptz language sql stable as $$
    select greatest(
        (s.last_event ->> 'at')::timestamptz,
        (s.last_duplicate ->> 'at')::timestamptz,
        case when s.provider is null then (newer_event(s) ->> 'at')::timestamptz end)
$$;

-- Return an application's latest event in the form of `last_event`, or null if that column is recent enough or current.
--
-- The column is recent enough for an hour, or for half of the expected interval if that is shorter.
-- Other tenants' sources can have the same name, and their events count toward the search's limit. If that is reached,
-- the result is null, so that a silence is reported instead of hidden.
-- Idioms (docs/internals/sql.md): hashed key, unmerged query.
create or replace function newer_event(s sources) returns jsonb language plpgsql stable as $$
declare
    max_searched constant integer := 5000;
    own_name constant text := source_name(s.name);
    noted_at constant timestamptz := coalesce((s.last_event ->> 'at')::timestamptz, s.created_at);
    max_age constant interval := least(s.expect_every_seconds * interval '0.5 seconds', interval '1 hour');
begin
    if s.last_event is not null and noted_at > now() - max_age then
        return null;
    end if;
    return (
        select jsonb_build_object('at', e.received_at, 'type', e.type, 'receipt_id', e.receipt_id)
        from (
            -- An event for a customer that has its own source of this name gets the prefix.
            select j.* from unnest(array[own_name, 'org:' || own_name]) as n (source)
            cross join lateral (
                select j0.tenant, j0.source, j0.type, j0.received_at, j0.receipt_id from journal j0
                where source_key(j0.source, j0.receipt_id)
                      between source_key(n.source, first_id_at(noted_at)) and source_key(n.source, first_id_at(now()))
                order by source_key(j0.source, j0.receipt_id) desc limit max_searched
            ) j
            where j.source = n.source and j.received_at > noted_at
            order by j.received_at desc offset 0
        ) e
        where case
            when e.tenant = s.tenant then e.source = own_name
            when (select t.parent from tenants t where t.id = e.tenant) = s.tenant
            then e.source <> own_name
                 or not exists (select from sources_named(e.tenant, own_name) theirs where theirs.removed_at is null)
            end
        limit 1);
end $$;
