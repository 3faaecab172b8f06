-- Record the channels with which each disabled period began and ended. Only the audit log has the earlier ones.
with batch as (
    select distinct p.endpoint_id from disabled_periods p
    where p.endpoint_id > coalesce($1::text::uuid, '00000000-0000-0000-0000-000000000000')
    order by p.endpoint_id limit 20
), history as materialized (
    -- Each row has an endpoint's channels until a time.
    select e.id, a.at as until, array(select jsonb_array_elements_text(c -> 'old')) as channels
    from endpoints e
    join audit a on a.tenant = e.tenant and a.subject = 'ep_' || replace(e.id::text, '-', '')
    cross join lateral jsonb_array_elements(a.changes) c
    where e.id in (select endpoint_id from batch) and e.removed_at is null
      and a.at >= (select min(p.disabled_at) from disabled_periods p where p.endpoint_id = e.id and p.skips)
      and a.action = 'endpoint.change'
      and c ->> 'field' = 'channels'
      and jsonb_typeof(c -> 'old') = 'array'
    union all
    select e.id, 'infinity', e.channels from endpoints e where e.id in (select endpoint_id from batch)
), recorded as (
    update disabled_periods p
    set began_without_channels = coalesce(p.began_without_channels, (
            select h.channels = '{}' from history h where h.id = p.endpoint_id and h.until > p.disabled_at
            order by h.until limit 1)),
        final_channels = coalesce(p.final_channels, (
            select h.channels from history h where h.id = p.endpoint_id and h.until > p.enabled_at
            order by h.until limit 1))
    where p.endpoint_id in (select endpoint_id from batch)
)
select (select endpoint_id::text from batch order by endpoint_id desc limit 1) as cursor, count(*) as rows from batch;
