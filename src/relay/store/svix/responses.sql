-- Responses to repeat for an idempotency key. They share `request_keys`, and its pruning, with re-drives.

-- name: release_response_key
-- parameters: tenant, key, lease token
-- index: request_keys_pkey
delete from request_keys k where k.tenant = $1 and k.key = $2 and k.fingerprint = $3;

-- name: save_svix_response
-- parameters: tenant, key, lease token, status, response body, seconds
-- index: request_keys_pkey
update request_keys k set status = $4, answer = $5, expires_at = now() + $6::double precision * interval '1 second'
where k.tenant = $1 and k.key = $2 and k.fingerprint = $3;
