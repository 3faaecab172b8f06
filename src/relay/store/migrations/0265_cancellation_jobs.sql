-- Store the backoff and the error of a cancellation of excluded events, and add the causes for ending deliveries.
-- functions: passes_upgrade_fence, raise_upgrade_fence, require_release

select lock_alone(array['endpoints'::regclass]);

select require_release('0.12.0', 'this migration');

alter table endpoints
    add column canceling_due_at timestamptz not null default 'epoch',
    add column canceling_failures integer not null default 0,
    add column canceling_error text;

create type end_cause as enum ('discarded', 'expired', 'canceled', 'erased');

drop function if exists count_expired(uuid[]);
delete from schema_functions where name = 'count_expired';
