select lock_alone(array['recoveries'::regclass]);

-- From this time on, a recovery also sends the matching events that have no delivery.
alter table recoveries add column missing_since timestamptz;
