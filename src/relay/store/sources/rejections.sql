-- The rejected requests that vendor sources keep.
-- Idioms (docs/internals/sql.md): unmerged query, batch lookup, run once.

-- name: lock_rejections
-- parameters: source id
-- index:
-- Gateways take turns, so that together they stay within the source's bounds.
select pg_advisory_xact_lock(hashtext('rejections'), hashtext($1::uuid::text));

-- name: measure_rejections
-- parameters: source id
-- index: rejections_of_source
-- Return the number, total size and fingerprints of a source's kept requests.
-- Reading a value's length does not fetch it.
select count(*) as count, coalesce(sum(octet_length(r.request) + coalesce(octet_length(r.repeats), 0)), 0) as size,
       coalesce(array_agg(r.fingerprint) filter (where r.fingerprint is not null), '{}') as fingerprints
from rejections r where r.source_id = $1;

-- name: find_repeated_rejection
-- parameters: source_id, fingerprint, tenant, subject_digest
-- index: rejections_of_source, secrets_pkey
-- Lock and return the kept request that a new one repeats, if any.
-- A locked row may be about to be deleted. An erasure must find every copy, so the subjects must match too.
select r.id, r.cause, r.repeats, (select s.ciphertext from secrets s where s.id = r.id) from rejections r
where r.source_id = $source_id and r.fingerprint = $fingerprint
  and r.subject_hash is not distinct from subject_hash($tenant, $subject_digest)
order by r.received_at desc, r.id desc limit 1 for update of r skip locked;

-- name: repeat_rejection
-- parameters: id, received_at, cause, repeats or null to keep them
-- index: rejections_pkey
-- A copy that adds nothing is noted once a minute, so that a flood of them does not bloat the table.
update rejections r
set repeated_at = greatest(r.received_at, r.repeated_at, $received_at), cause = $cause,
    repeats = coalesce($repeats, r.repeats)
where r.id = $id
  and ($repeats::bytea is not null or r.cause <> $cause or r.repeated_at + interval '1 minute' < $received_at);

-- name: insert_rejection
-- parameters: id, tenant, source_id, received_at, cause, body_bytes, subject_digest, request, fingerprint, event_key
-- index: secrets_pkey
-- Every release deletes old secrets that no endpoint or source uses. This one never gets old, and goes with its row.
with ageless as (update secrets s set created_at = 'infinity' where s.id = $id)
insert into rejections (id, tenant, source_id, received_at, cause, body_bytes, subject_hash, request, fingerprint,
                        event_key)
values ($id, $tenant, $source_id, $received_at, $cause, $body_bytes, subject_hash($tenant, $subject_digest), $request,
        $fingerprint, $event_key);

-- name: list_rejections
-- parameters: tenant, source_id, days double precision, after_time, after_id, limit
-- index: rejections_of_source or rejections_of_tenant
-- Return a page of a source's stored rejected requests that have not expired, oldest first.
select r.id, r.received_at, r.cause, r.body_bytes from rejections r
where r.source_id = $source_id and r.tenant = $tenant
  and coalesce(r.repeated_at, r.received_at) > (select rejection_cutoff($tenant, $days))
  and (r.received_at, r.id) > ($after_time, $after_id)
order by r.received_at, r.id limit $limit;

-- name: count_rejections
-- parameters: tenant, source_id, days double precision
-- index: rejections_of_source or rejections_of_tenant
select count(*) from rejections r
where r.source_id = $source_id and r.tenant = $tenant
  and coalesce(r.repeated_at, r.received_at) > (select rejection_cutoff($tenant, $days));

-- name: list_rejection_ids
-- parameters: tenant, source_id, days double precision
-- index: rejections_of_source or rejections_of_tenant
select r.id from rejections r
where r.source_id = $source_id and r.tenant = $tenant
  and coalesce(r.repeated_at, r.received_at) > (select rejection_cutoff($tenant, $days));

-- name: count_unretried
-- parameters: tenant, source id
-- index: sources_pkey or sources_page, secrets_pkey
-- Count a source's kept requests that no retry has checked against its current secret.
select count(*) from sources s
cross join lateral unrecovered_requests(s) u
where s.tenant = $1 and s.id = $2
  and (u.retried_at is null or u.retried_at < (select k.created_at from secrets k where k.id = s.secret_id));

-- name: has_new_secret
-- parameters: tenant, source id
-- index: sources_pkey or sources_page, secrets_pkey, rejections_of_source
-- Return whether a source's last rejection was due to its secret, and the secret has changed since.
-- A retry counts against the new secret only if one of the last rejected requests failed it.
select s.last_rejection ->> 'cause' in ('secret_unreadable', 'signature_mismatch', 'url_signature_mismatch')
       and (select k.created_at from secrets k where k.id = s.secret_id) > greatest(l.at, (
           select max(r.retried_at) from rejections r
           where r.source_id = s.id and coalesce(r.repeated_at, r.received_at) > l.at - interval '1 minute'))
from sources s cross join lateral (select (s.last_rejection ->> 'at')::timestamptz as at) l
where s.tenant = $1 and s.id = $2;

-- name: take_rejection
-- parameters: tenant, source_id, days double precision, after_time, after_id
-- index: rejections_of_source or rejections_of_tenant, secrets_pkey
-- Lock and return a source's next kept request to retry, oldest first.
-- A concurrent retry waits for the row instead of skipping it, which keeps the order. So does an erasure.
select r.id, r.received_at, r.request, r.repeats, (select s.ciphertext from secrets s where s.id = r.id)
from rejections r
where r.source_id = $source_id and r.tenant = $tenant
  and coalesce(r.repeated_at, r.received_at) > (select rejection_cutoff($tenant, $days))
  and (r.received_at, r.id) > ($after_time, $after_id)
order by r.received_at, r.id limit 1 for update of r;

-- name: set_rejection_cause
-- parameters: id, cause
-- index: rejections_pkey
update rejections r set cause = $2, retried_at = now() where r.id = $1;

-- name: delete_rejection
-- parameters: id
-- index: rejections_pkey
delete from rejections r where r.id = $1;

-- name: delete_rejections_of_source
-- parameters: source id
-- index: rejections_of_source, rejections_pkey
-- A retry that holds a row may be waiting for the caller. If the source is removed, the pruner deletes that row.
delete from rejections r
where r.id = any (array(select r0.id from rejections r0 where r0.source_id = $1 for update skip locked))
returning r.id;

-- name: reset_rejection_counts
-- parameters: source id
-- index: sources_pkey
update sources s set not_kept = null, rejected = null where s.id = $1;

-- name: prune_rejections
-- parameters: days double precision, batch integer
-- index:
-- Delete a batch of rejected requests that expired or whose source was removed. Return their number.
select prune_rejections($1, $2);

-- name: find_accepted_bodies
-- parameters: tenant, source_id, first_receipt_id, digests bytea[]
-- index: sources_pkey or sources_page, receipts_page, journal_pkey
-- Return the given body hashes that match one of the source's recent events, or the original of its last duplicate.
-- The caller asks about the last few seconds, which bounds the scan.
select j.payload_sha256
from sources s
cross join lateral (
    (select r0.id, r0.journal_day from receipts r0 where r0.tenant = $tenant and r0.id >= $first_receipt_id
     order by r0.id offset 0)
    union all
    select r0.id, r0.journal_day from receipts r0
    where r0.tenant = $tenant and r0.id = (s.last_duplicate ->> 'receipt_id')::uuid
) r
cross join lateral (
    select j0.source, j0.payload_sha256 from journal j0 where j0.day = r.journal_day and j0.receipt_id = r.id offset 0
) j
where s.id = $source_id and s.tenant = $tenant and j.source = source_name(s.name)
  and j.payload_sha256 = any ($digests::bytea[]);
