-- Find the undelivered events that a change to an endpoint affects, and cancel those that its subscription excludes.
-- Idioms (docs/internals/sql.md): unmerged query, hidden filter, index match.

-- name: undelivered_events
-- parameters: endpoint, statuses text[], after, limit, example_source_prefix
-- index: deliveries_to_unscheduled, deliveries_to_scheduled, deliveries_leased, deliveries_to_dead
-- `type` is null for an event that no subscription applies to: a test, a discarded dead letter or a pruned event.
with page as materialized (
    select found.id, found.receipt_id, found.journal_day, s.status
    from unnest($statuses::text[]::delivery_status[]) as s (status)
    cross join lateral (
        select d.id, d.receipt_id, d.journal_day from deliveries_to($endpoint, s.status) d
        where d.id > $after
        order by d.endpoint_id, d.id limit $limit
    ) found
    order by found.id limit $limit
)
select p.id, p.receipt_id, p.status::text, d.is_discarded, d.is_scheduled, event.type, event.source, event.series
from page p
cross join lateral (
    select d0.discarded_at is not null as is_discarded,
           (d0.scheduled_for > now()) is true as is_scheduled
    from deliveries d0 where d0.id = p.id offset 0
) d
left join lateral (
    select j.type, j.source, series_of(j.forwarded, j.source, j.type) as series from journal j
    where j.day = p.journal_day and j.receipt_id = p.receipt_id
      and not starts_with(j.source, $example_source_prefix)
      and not d.is_discarded
    offset 0
) event on true
order by p.id;

-- name: too_old_deliveries
-- parameters: endpoint, max_age_seconds, limit
-- index: deliveries_pkey
-- Return the pending deliveries that `expire_deliveries_after` would end under this maximum age.
select d.id from (select now() - $max_age_seconds::double precision * interval '1 second' as at) cutoff
cross join lateral (select b.id from backlog_before($endpoint, cutoff.at) b limit $limit) old
cross join lateral (select * from deliveries d0 where d0.id = old.id offset 0) d
where coalesce(d.redriven_at < cutoff.at, true);

-- name: count_undecided
-- parameters: tenant, endpoints uuid[], limit
-- index: deliveries_dead_group or deliveries_dead_endpoint or deliveries_dead_reason
-- Count the endpoints' dead letters that are not missing events, because they need a decision. See is_missing.
select count(*) from unnest($endpoints::uuid[]) as e (id)
cross join unnest('{unfilterable, endpoint_removed, event_missing}'::dead_reason[]) as r (reason)
cross join lateral (
    select from deliveries d
    where d.tenant = $tenant and d.endpoint_id = e.id and d.dead_reason = r.reason
      and d.status = 'dead' and d.discarded_at is null
    order by d.dead_at limit $limit
) dead;

-- name: has_failed_for
-- parameters: endpoint, disable_after_seconds
-- index: endpoint_state_pkey
-- Return whether `act_on_failing_endpoints` would disable an active endpoint under this limit.
select failure.since <= failure.cutoff and failure.since <= safe_cutoff(failure.cutoff)
from state_of($1) s
cross join lateral (
    select case when $2::double precision < 5 * 86400 then s.failing_since else s.outage_since end as since,
           s.last_failed_at - $2 * interval '1 second' as cutoff
) failure
where s.failing_since is not null;

-- name: chats_with_shared_script
-- parameters: organization, transports text[], limit
-- index: endpoints_page
-- Return the chats of an organization's customers that have pending deliveries, and no enabled script of their own.
select e.tenant, e.id from tenants t
cross join lateral (
    select e0.tenant, e0.id from endpoints e0
    where e0.tenant = t.id and e0.removed_at is null
      and (e0.transport::text = any ($transports::text[]) and e0.transformation_enabled is not true) is true
    offset 0
) e
cross join lateral (select from deliveries_to(e.id, 'pending') d order by d.endpoint_id, d.id limit 1) waiting
where t.parent = $organization and t.parent <> ''
limit $limit;

-- name: start_cancellation
-- parameters: tenant, id, reason
-- index: endpoints_pkey
-- The revision stays, because this is part of one change.
update endpoints e
set canceling_after = '00000000-0000-0000-0000-000000000000',
    canceling_due_at = now(), canceling_failures = 0, canceling_error = null,
    status = case when e.status = 'active' then 'paused' else e.status end,
    status_cause = case when e.status = 'active' then 'canceling' else e.status_cause end,
    status_reason = case when e.status = 'active' then $reason else e.status_reason end
where e.id = $id and (e.tenant = $tenant and e.removed_at is null) is true;

-- name: read_cancellation
-- parameters: endpoint, settle_seconds
-- index: endpoints_pkey
-- The first page waits for the appends that began under the old subscription.
select e.id as endpoint_id, e.tenant, e.name, e.event_types, e.filter::text, e.channels, e.source, e.wildcard_sources,
       e.revision, e.canceling_after,
       case when e.canceling_after = '00000000-0000-0000-0000-000000000000' and e.updated_at <= now()
            then greatest($2::double precision - date_part('epoch', now() - e.updated_at), 0)
            else 0 end as wait_seconds
from endpoints e where e.id = $1 and (e.canceling_after is not null and e.removed_at is null) is true;

-- name: advance_cancellation
-- parameters: endpoint, revision, after, last or null
-- index: endpoints_pkey
-- Store a page's end, unless the endpoint has changed since it was read. The last page also ends the pause.
-- A user's own pause has another cause, and so remains.
update endpoints e
set canceling_after = $last::uuid, canceling_due_at = now(), canceling_failures = 0, canceling_error = null,
    status = case when $last is null and e.status_cause = 'canceling' then 'active' else e.status end,
    status_cause = case when $last is null and e.status_cause = 'canceling' then null else e.status_cause end,
    status_reason = case when $last is null and e.status_cause = 'canceling' then null else e.status_reason end
where e.id = $endpoint and e.revision = $revision and e.canceling_after = $after;

-- name: cancel_excluded_deliveries
-- parameters: deliveries uuid[]
-- index:
select e.closed from end_deliveries($1::uuid[], '{}', 'canceled') e;
