-- Record what Relay needs to keep offering the events that passed a turned-off endpoint.

select lock_alone(array['disabled_periods'::regclass, 'recoveries', 'recovery_tasks']);

alter table disabled_periods add column began_without_channels boolean, add column final_channels text[],
    add column is_recovered boolean not null default false;
alter table recoveries add column turned_off_since timestamptz;
alter table recovery_tasks add column has_older_steps boolean not null default false;
