-- Idempotency keys that a request reserves before it runs.

-- name: reserve_response_key
-- parameters: tenant, key, lease_token, running_seconds, kept_seconds
-- index: request_keys_pkey
-- Reserve an idempotency key for a request that is about to run. Return a row if the key is new or expired.
insert into request_keys as k (tenant, key, lease_token, running_until, expires_at)
values ($tenant, $key, $lease_token,
        now() + $running_seconds::double precision * interval '1 second',
        now() + $kept_seconds::double precision * interval '1 second')
on conflict (tenant, key) do update
    set lease_token = excluded.lease_token, status = null, answer = null,
        running_until = excluded.running_until, expires_at = excluded.expires_at
    where k.expires_at <= now()
returning k.key;

-- name: read_response_key
-- parameters: tenant, key
-- index: request_keys_pkey
select k.status, k.answer as body, k.running_until <= now() as has_stopped
from request_keys k
where k.tenant = $tenant and k.key = $key;

-- name: release_response_key
-- parameters: tenant, key, lease_token
-- index: request_keys_pkey
-- Free an idempotency key that this request reserved, so that a retry can run.
delete from request_keys k
where k.tenant = $tenant and k.key = $key and k.lease_token = $lease_token;

-- name: abandon_response_key
-- parameters: tenant, key, lease_token
-- index: request_keys_pkey
-- Record that the request which holds an idempotency key has stopped without a response to store.
update request_keys k
set running_until = now()
where k.tenant = $tenant and k.key = $key and k.lease_token = $lease_token;

-- name: save_response
-- parameters: tenant, key, lease_token, status, response_body
-- index: request_keys_pkey
-- Store the response for an idempotency key, if this request still holds the key.
update request_keys k
set status = $status, answer = $response_body
where k.tenant = $tenant and k.key = $key and k.lease_token = $lease_token;
