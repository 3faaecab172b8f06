-- Append events to the journal and read their payloads.

-- name: append_events
-- parameters: rules, credentials, schemas, key seconds, receipt[], day[], partition[], tenant[], source[], event_id[],
--             type[], schema[], received_at[], content_type[], payload[], payload_sha256[], forwarded[], hops[],
--             checked_us[], assigned_us[], fan_out[], key[], fingerprint[], response_head[], response_tail[],
--             delivery's event[], delivery[], delivery's receipt[], delivery's endpoint[], quorum boolean,
--             customer[], customer's uid[], subject digest[] or null, channels[] or null, has unique id[] or null
-- index: versions_pkey, idempotency_keys_pkey, deliveries_pkey, receipts_pkey, journal_heads_pkey, journal_pkey
-- See functions/append_events.sql. A quorum confirmation covers this append only if it has the same `timeline`.
select a.*, t.timeline,
       case when ($21::integer[])[a.ordinal] > 0 then false
            else closes_unrouted(($8::text[])[a.ordinal], ($21::integer[])[a.ordinal]) end as is_closed
from append_events(
    $1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16, $17, $18, $19, $20, $21, $22, $23, $24,
    $25, $26, $27, $28, $29, $30, $31, $32, $33, $34, $35) a
cross join (select case when $30 then wal_timeline() else synchronous_epoch() end as timeline offset 0) t;

-- name: read_payload
-- parameters: tenant text, receipt uuid, journal_day date
-- index: journal_pkey, receipts_pkey
select j.content_type, j.payload, j.erased_at is not null as is_erased from journal j
where j.day = $3 and j.receipt_id = $2 and j.tenant = $1
  and not exists (select from receipts r where r.id = j.receipt_id and r.void_at is not null);
