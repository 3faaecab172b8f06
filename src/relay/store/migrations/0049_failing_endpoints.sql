-- Disable endpoints that keep failing, and limit the age of deliveries.
select lock_alone(array['endpoints'::regclass]);

alter table endpoints
    add column max_age_seconds double precision check (max_age_seconds >= 1),
    add column disable_after_seconds double precision check (disable_after_seconds >= 1),
    add column when_disabled text not null default 'hold' check (when_disabled in ('hold', 'skip'));
