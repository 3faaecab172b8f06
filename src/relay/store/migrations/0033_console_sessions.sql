-- Who is signed in to the console. A session is its browser's random token, kept as a hash, and stands for the key that it
-- was opened with: when that is revoked, or loses a scope, so does the session. Nothing here opens anything by itself.
create table console_sessions (
    token_sha256 bytea primary key check (octet_length(token_sha256) = 32),
    -- what the key's secret is looked up as
    secret_sha256 bytea not null check (octet_length(secret_sha256) = 32),
    -- the tenant that an operator looks at, null for the key's own
    tenant text,
    created_at timestamptz not null default now(),
    expires_at timestamptz not null
);
create index console_sessions_expiry on console_sessions (expires_at);
