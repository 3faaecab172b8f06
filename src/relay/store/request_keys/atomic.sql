-- Idempotency keys for re-drive and discard requests.

-- name: try_request_key
-- parameters: tenant, key
-- index:
-- Try to lock the key until the transaction ends, without waiting. A hash collision only makes the second request
-- retry.
select pg_try_advisory_xact_lock(hashtextextended(k.key, hashtextextended(k.tenant, 0)))
from (values ($1::text, $2::text)) as k (tenant, key);

-- name: claim_request_key
-- parameters: tenant, key, fingerprint, seconds
-- index: request_keys_pkey
-- Reserve an idempotency key. Return a row if it is new or expired. An existing row is locked either way.
insert into request_keys as k (tenant, key, fingerprint, expires_at)
values ($tenant, $key, $fingerprint, now() + $seconds::double precision * interval '1 second')
on conflict (tenant, key) do update
    set fingerprint = excluded.fingerprint, status = null, answer = null, expires_at = excluded.expires_at
    where k.expires_at <= now()
returning k.key;

-- name: read_request_key
-- parameters: tenant, key
-- index: request_keys_pkey
select k.fingerprint, k.status, k.answer as body from request_keys k where k.tenant = $1 and k.key = $2;

-- name: store_response
-- parameters: tenant, key, status, response_body
-- index: request_keys_pkey
update request_keys set status = $status, answer = $response_body where tenant = $tenant and key = $key;
