select lock_alone(array['endpoint_state'::regclass]);

-- The tokens that a rate-limited backlog waits for. An earlier release leaves it unchanged, which is harmless because
-- `token_batch` bounds it.
alter table endpoint_state add column awaited_tokens integer;
