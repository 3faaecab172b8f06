-- Keep a cancellation in a delivery's history when it is resent.
select lock_alone(array['receipts'::regclass, 'past_generations']);

-- A generation that ended this way has no `acked_at`.
alter table past_generations add column canceled_at timestamptz, add column replaced_by uuid;

-- Whether any of the receipt's deliveries was ever canceled or replaced. Lists read the deliveries only if so.
alter table receipts add column had_cancellation boolean;
