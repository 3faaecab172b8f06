-- Return a row if an event passed an endpoint that was turned off, and is in one of its channels.
--
-- The caller checks the rest of the subscription, and that the event has no delivery. The channels at the period's end
-- count, because a later one may be another payload version of an event that the endpoint has since got.
-- Idioms (docs/internals/sql.md): unmerged query.
create or replace function turned_off_period_of(p_endpoint uuid, p_receipt uuid) returns table (is_dismissed boolean)
language sql stable as $$
    select (p.dismissed_until >= p.enabled_at or p_receipt < first_id_at(p.dismissed_until)) is true
    from (
        select * from disabled_periods p0
        -- An event gets its ID before it is routed, and from another clock. The version of the rules is exact.
        where p0.endpoint_id = p_endpoint
          and p_receipt >= first_id_at(p0.turned_off_at - interval '1 minute')
          and (p_receipt >= first_id_at(p0.enabled_at + interval '1 minute')) is not true
        offset 0
    ) p
    cross join lateral (select * from receipts r0 where r0.id = p_receipt offset 0) r
    cross join lateral (
        select j0.source, coalesce(j0.channels, '{}') as channels from journal j0
        where j0.day = r.journal_day and j0.receipt_id = r.id offset 0
    ) j
    cross join lateral (
        select e0.tenant, coalesce(p.final_channels, e0.channels) as final_channels
        from endpoints e0 where e0.id = p_endpoint offset 0
    ) e
    where (r.rules_version < lower(p.rules_versions)) is not true
      -- An older row's range can end before the period does.
      and (p.enabled_at is null or r.rules_version <@ p.rules_versions or r.id < first_id_at(p.enabled_at + interval '1 ms'))
      and (j.source = 'relay:operations'
           or e.final_channels = '{}'
           or e.final_channels && j.channels
           -- With default channels, an endpoint that was pinned meanwhile still needs the events from before.
           or j.channels = '{}' and p.began_without_channels and has_default_channels(e.tenant))
    order by p.disabled_at desc limit 1
$$;
