-- name: retention_horizon
-- parameters:
-- index: pruned_ranges_by_retention
-- Return the time from which retention has removed no event, and no attempt. Each is null if nothing was removed.
with pruned as (
    select min(p.day)::timestamp at time zone 'UTC' as first_at,
           (max(p.day) + 1)::timestamp at time zone 'UTC' as below_at
    from pruned_ranges p where p.by_retention
), oldest as (
    select (select min(p.from_at) from partitions_of('delivery_attempts') p) as attempts_at,
           (select min(p.from_at) from partitions_of('journal') p) as events_at
)
select p.below_at as events,
       -- An attempt goes with its event, or with its partition. A new installation has dropped no partition: its events
       -- begin no earlier than its attempts.
       greatest(p.below_at, case when o.attempts_at > least(o.events_at, p.first_at) then o.attempts_at end) as attempts
from pruned p cross join oldest o;
