-- Delete expired data in batches. Locked rows are left for the next run.
-- Idioms (docs/internals/sql.md): unmerged query, batch lookup.

-- name: prune_idempotency_keys
-- parameters: batch integer
-- index: idempotency_keys_expiry
-- Expiry is checked again under the row lock, so a key that was just reused is kept.
-- With a join instead of `ctid`, the planner may read every expired key for each batch.
delete from idempotency_keys i where i.ctid = any (array(
    select k.ctid from idempotency_keys k
    where k.expires_at <= now()
    order by k.expires_at limit $1
    for update skip locked
))
returning i.key;

-- name: prune_request_keys
-- parameters: batch integer
-- index: request_keys_expiry
-- Delete a batch of the expired idempotency keys of re-drives, discards and Svix API calls.
delete from request_keys i where i.ctid = any (array(
    select k.ctid from request_keys k
    where k.expires_at <= now()
    order by k.expires_at limit $1
    for update skip locked
))
returning i.key;

-- name: prune_signed_requests
-- parameters: batch integer
-- index: signed_requests_expiry
-- Delete a batch of the expired digests that protect signed requests from replay.
delete from signed_requests i where i.ctid = any (array(
    select k.ctid from signed_requests k
    where k.expires_at <= now()
    order by k.expires_at limit $1
    for update skip locked
))
returning i.digest;

-- name: turn_off_abandoned_endpoints
-- parameters: days, batch
-- index:
select turn_off_abandoned_endpoints($1, $2);

-- name: expire_dead_letters
-- parameters: days double precision, batch integer
-- index: deliveries_dead, receipts_unrouted, deliveries_pkey, receipts_pkey
-- Discard a batch of old dead letters. Return the numbers of deliveries, unrouted events and closed receipts.
select * from expire_dead_letters($1, $2);

-- name: drop_oldest_day
-- parameters: parent table, days double precision
-- index:
-- Drop a table's oldest expired partition. Return its day, or null if none was dropped.
select drop_oldest_day($1, $2);

-- name: expire_successes
-- parameters: days double precision, batch integer
-- index: deliveries_pkey
-- Clear the old attempts that a batch of deliveries store in their own rows. Return the number of deliveries examined.
select expire_successes($1, $2);

-- name: days_to_prune
-- parameters: days double precision
-- index: old_days_pkey
-- Return the expired journal days whose next pass is due, and the days with unfinished work, oldest first.
select (p.from_at at time zone 'UTC')::date as day from partitions_of('journal') p
left join old_days o on o.day = (p.from_at at time zone 'UTC')::date
where not p.is_default and p.below_at <= now() - greatest($1, 1) * interval '1 day'
  and (o.look_again_at is null or o.look_again_at <= now())
union
select o.day from old_days o where o.phase in ('copy', 'replace')
order by 1;

-- name: advance_pruning
-- parameters: day date, first_id, last_id, days double precision, rows integer, bytes bigint
-- index: receipts_pkey, journal_pkey, deliveries_pkey, idempotency_keys_long_lived, pruned_ranges_pkey
select * from advance_pruning($day, $first_id, $last_id, $days, $rows, $bytes);

-- name: overdue_days
-- parameters: attempts days double precision, events days double precision
-- index: old_days_pkey
-- Count the days that are at least a day overdue: attempts not dropped, and journal days without a finished pass.
select (select count(*) from partitions_of('delivery_attempts') p
        where not p.is_default and p.below_at <= now() - ($1 + 1) * interval '1 day') as attempts,
       (select count(*) from partitions_of('journal') p
        left join old_days o on o.day = (p.from_at at time zone 'UTC')::date
        where not p.is_default and p.below_at <= now() - ($2 + 1) * interval '1 day'
          and (o.day is null or o.look_again_at < now() - interval '1 day')) as events;

-- name: detach_endpoint_secrets
-- parameters: batch integer, grace_seconds
-- index: deliveries_pending or deliveries_to_unscheduled, deliveries_leased
-- Detach expired previous secrets, and all secrets of a removed endpoint with no backlog. If a revived event later
-- adds a delivery for that endpoint, the reaper dead-letters it without sending.
with obsolete as materialized (
    select e.id, removed.is_drained
    from endpoints e
    cross join (select now() - $grace_seconds::double precision * interval '1 second' as cutoff) grace
    cross join lateral (
        select coalesce(e.removed_at < grace.cutoff, false)
               and not exists (select from deliveries_to(e.id, 'pending') offset 0)
               and not exists (select from deliveries_to(e.id, 'in_flight') offset 0) as is_drained
        offset 0
    ) removed
    where e.previous_secret_expires_at < grace.cutoff
       or ((e.secret_id is not null or e.config_secret_id is not null) and removed.is_drained)
    limit $batch
    for no key update of e skip locked
), deleted_fingerprints as (
    delete from secrets k
    where k.id = any (array(
        select unnest(array[revocations_id(o.id), applied_secrets_id(o.id)]) from obsolete o where o.is_drained))
)
update endpoints e
set previous_secret_id = null,
    previous_secret_expires_at = null,
    secret_id = case when not o.is_drained then e.secret_id end,
    config_secret_id = case when not o.is_drained then e.config_secret_id end
from obsolete o
where e.id = o.id
returning e.id;

-- name: detach_source_secrets
-- parameters: batch integer, grace_seconds
-- index:
-- Detach expired previous secrets, and both secrets of a removed source, which can no longer authenticate.
with obsolete as materialized (
    select s.id, s.removed_at
    from sources s
    cross join (select now() - $grace_seconds::double precision * interval '1 second' as cutoff) grace
    where (s.previous_secret_expires_at < grace.cutoff
           or ((s.secret_id is not null or s.previous_secret_id is not null) and s.removed_at < grace.cutoff))
      -- A removed source keeps its secrets while a handler signs with them.
      and (s.removed_at is null or not exists (
          select from endpoints handler
          where handler.tenant = s.tenant
            and handler.removed_at is null
            and handler.sign_as_vendor
            and handler.source = source_name(s.name)
            -- That ends when a new source of the same name has a secret.
            and not exists (
                select from sources successor
                where successor.tenant = s.tenant
                  and successor.name in (handler.source, handler.source || ':' || s.tenant)
                  and successor.removed_at is null
                  and successor.secret_id is not null
                  -- If the secret differs, the owner has 30 days to claim the earlier events.
                  and (s.is_continued
                       or not successor.created_since_0_5
                       or successor.created_at < now() - interval '30 days'))
          offset 0))
    limit $batch
    for no key update of s skip locked
), deleted_token_keys as (
    delete from secrets k where k.id = any (array(select o.id from obsolete o where o.removed_at is not null))
), deleted_fingerprints as (
    delete from secrets k
    where k.id = any (array(
        select unnest(array[revocations_id(o.id), applied_secrets_id(o.id)]) from obsolete o
        where o.removed_at is not null))
)
update sources s
set previous_secret_id = null,
    previous_secret_sha256 = null,
    previous_secret_expires_at = null,
    secret_id = case when s.removed_at is null then s.secret_id end
from obsolete o
where s.id = o.id
returning s.id;

-- name: delete_unused_secrets
-- parameters: batch integer, grace seconds
-- index: secrets_pkey, endpoints_secret, endpoints_previous_secret, endpoints_config_secret, sources_secret_id, sources_previous_secret
-- Delete unreferenced secrets. A secret is inserted in the same transaction as its reference and is never referenced
-- again later. Foreign keys guard against mistakes.
with unneeded as materialized (
    select s.id from secrets s
    where s.created_at < now() - $2::double precision * interval '1 second'
      and not exists (select from endpoints e where e.secret_id = s.id)
      and not exists (select from endpoints e where e.previous_secret_id = s.id)
      and not exists (select from endpoints e where e.config_secret_id = s.id)
      and not exists (select from transformations t where t.secret_id = s.id)
      and not exists (select from sources c where c.secret_id = s.id)
      and not exists (select from sources c where c.previous_secret_id = s.id)
    limit $1
    for update skip locked
)
delete from secrets s using unneeded u where s.id = u.id
returning s.id;

-- name: bytes_to_copy
-- parameters: day date
-- index: old_days_pkey
-- Estimate the space that a day's copy still needs. Each event takes about 400 more bytes in headers and indexes.
select greatest(o.kept_bytes * 1.05 + o.kept * 400
                - coalesce(pg_total_relation_size(to_regclass(day_copy_name(o.day))), 0), 0)::bigint
from old_days o where o.day = $1 and o.phase = 'copy';

-- name: abandon_day_copy
-- parameters: day date
-- index:
select abandon_day_copy($1);
