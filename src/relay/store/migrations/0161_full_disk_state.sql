-- Keep the facts that Relay needs while a full disk omits history and postpones operational events.
select lock_alone(array['deliveries'::regclass, 'endpoint_state']);

-- The expired leases of a pull delivery's current generation. See queue/pull.sql.
alter table deliveries
    add column expired_tokens uuid[],
    add column batch_expiries integer,
    add column batch_expiry_seconds double precision;

-- See disk/functions/damp_health_events.sql.
alter table endpoint_state add column withheld_event jsonb;
