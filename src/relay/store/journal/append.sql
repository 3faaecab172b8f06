-- Append events to the journal and read their payloads.

-- name: append_events
-- parameters: rules, credentials, schemas, new_event[], payload[], new_delivery[], tenant[], endpoint[],
--             new_key[] or null, key seconds, customer[] or null, customer's uid[] or null, subject digest[] or null,
--             has unique id[] or null, quorum boolean
-- index: versions_pkey, idempotency_keys_pkey, deliveries_pkey, receipts_pkey, journal_heads_pkey, journal_pkey
-- See functions/append_events_v2.sql. The subqueries run once, after the function has finished. `log_from` is a WAL
-- position before the commit. A quorum confirmation covers this append only if it has the same `timeline`.
select a.*, (select wal_position() where $15) as log_from,
       (select case when $15 then wal_timeline() else synchronous_epoch() end) as timeline
from append_events_v2($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14) a;

-- name: append_one_event
-- parameters: receipt, day, partition, tenant, source, event_id or null, type, schema, received_at, content_type,
--             payload_sha256, forwarded, hops, checked_us, assigned_us, channels, fan_out, payload, delivery[],
--             endpoint[], rules, credentials, schemas, customer or null, customer's uid, key or null, fingerprint,
--             response_head, response_tail, key seconds, quorum boolean
-- index: versions_pkey, idempotency_keys_pkey, deliveries_pkey, receipts_pkey, journal_heads_pkey, journal_pkey
-- A cheaper form of append_events for the usual batch at light load: one new event that has deliveries. If anything
-- else needs handling (outdated caches, a rate limit, an ordered endpoint, a used key), write nothing and return no
-- row. The first line labels the statement in pg_stat_activity.
/* append_events, one event */
with eligible as materialized (
    select from versions v
    where v.rules = $21 and v.credentials = $22 and v.schemas = $23
      and not exists (select from tenants t where t.id = $4 and t.events_per_second is not null)
      and not exists (select from endpoints e
                      where e.id = any ($20::uuid[]) and e.ordering <> 'none' and e.removed_at is null)
      and ($24::text is null or changed_customers(array[$24], array[$25::text]) = '{}')
), claimed as (
    insert into idempotency_keys
        (tenant, source, key, fingerprint, receipt_id, journal_day, answer_head, answer_tail, expires_at)
    select $4, $5::text, $26::text, $27, $1::uuid, $2::date, $28, $29, now() + make_interval(secs => $30)
    from eligible where $26 is not null
    on conflict do nothing returning true
), head as (
    update journal_heads h set next_number = h.next_number + 1 from eligible
    where h.partition = $3 and ($26 is null or exists (select from claimed))
    returning h.next_number - 1 as number
), delivery as (
    insert into deliveries (id, receipt_id, endpoint_id, tenant, journal_day, due_at)
    select unnest($19::uuid[]), $1, unnest($20), $4, $2, now() from head
), receipt as (
    insert into receipts (id, tenant, journal_day, event_id, type, rules_version, expected)
    select $1, $4, $2, $6::text, $7::text, $21, $17 from head
)
insert into journal (receipt_id, day, partition, tenant, source, event_id, type, schema, received_at, content_type,
                     payload_sha256, forwarded, hops, checked_us, assigned_us, channels, payload, number)
select $1, $2, $3, $4, $5, event_id_of($1, $6), $7, $8, $9, $10, $11, $12, $13, $14, $15, $16, $18, h.number from head h
returning number, case when $31 then wal_position() end as log_from,
          case when $31 then wal_timeline() else synchronous_epoch() end as timeline;

-- name: read_payload
-- parameters: tenant text, receipt uuid, journal_day date
-- index: journal_pkey, receipts_pkey
select j.content_type, j.payload, j.erased_at is not null as is_erased from journal j
where j.day = $3 and j.receipt_id = $2 and j.tenant = $1
  and not exists (select from receipts r where r.id = j.receipt_id and r.void_at is not null);
