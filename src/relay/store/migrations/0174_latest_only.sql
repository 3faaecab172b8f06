-- Replacement of waiting deliveries. See docs/decisions/ordering.md.
select lock_alone(array['deliveries'::regclass]);

alter table deliveries
    -- The hash of the event's ordering key and type, if the endpoint has `latest_only`.
    add column series bigint,
    -- Null unless the delivery has replaced another. It counts how often in a row its series went back in the queue.
    add column turns_lost smallint;

-- When to mark a key again. Only the sequencer sets these.
create table order_timers (
    endpoint_id uuid not null,
    order_key bigint not null,
    tenant text not null,
    wake_at timestamptz not null,
    primary key (endpoint_id, order_key)
) with (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000, autovacuum_vacuum_cost_delay = 0,
        vacuum_truncate = false);
create index order_timers_due on order_timers (wake_at);

-- Also fire when a delivery of a series is pending again after a claim, because it can then be replaced.
create or replace trigger order_is_kept after update of status, discarded_at on deliveries for each row
    when (case when new.status = 'pending'
               then old.status in ('delivered', 'dead', 'void') or old.status = 'in_flight' and new.series is not null
               else new.order_key is not null and new.status <> 'in_flight' end)
    execute function keep_order();
