select lock_alone(array['deliveries'::regclass]);

-- The last generation that a bulk resend, replay or recovery started. Unlike a flag, it needs no reset, so it stays
-- right when an earlier release resends the delivery by its ID.
alter table deliveries add column bulk_generation integer;
