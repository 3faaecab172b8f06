-- The idempotency keys of every API call except publishing.

-- Each key and its response, kept up to 24 hours.
create table request_keys (
    tenant text not null,
    key text not null,  -- An atomic key is the caller's own. A leased key is the API's name, a space and a hash.
    fingerprint bytea,  -- An atomic key's hash of the request. Another request with the same key is a conflict.
    status smallint,  -- The stored response's status and body. They are null until the request has finished.
    answer bytea,
    expires_at timestamptz not null,
    running_until timestamptz,  -- A leased key's request that has no response by then was interrupted.
    lease_token bytea,  -- A random value that identifies the request which holds a leased key.
    primary key (tenant, key)
);
alter table request_keys alter answer set statistics 0;  -- An erasure cannot reach the samples in `pg_stats`.
create index request_keys_expiry on request_keys (expires_at);
