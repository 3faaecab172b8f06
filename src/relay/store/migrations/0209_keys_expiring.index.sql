create index concurrently keys_expiring on keys (expires_at) where revoked_at is null and expires_at is not null;
