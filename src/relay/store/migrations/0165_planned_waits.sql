-- Delayed and scheduled deliveries, and those that end without being sent.
select lock_alone(array['deliveries'::regclass, 'receipts', 'endpoints']);

alter table endpoints add column delay_seconds integer, add column latest_only boolean;

-- The time before which the producer wants no delivery. It is null unless it was in the future on arrival.
alter table receipts add column deliver_at timestamptz;

alter table deliveries
    -- The end of the planned wait, if there was one. Parking and retries overwrite `due_at`, but not this.
    add column scheduled_for timestamptz,
    -- When a user canceled the delivery, or a newer event replaced it. Its status is then `delivered`.
    add column canceled_at timestamptz,
    -- The receipt of the event that replaced it.
    add column replaced_by uuid;
