-- Let tenants take turns at the sequencer. Rows without a tenant, such as earlier releases' changes, share one turn.
select lock_alone(array['order_changes'::regclass, 'order_marks']);

-- A mark with `is_range` stands for its key and all of the endpoint's greater keys.
alter table order_marks
    add column tenant text not null default 'unknown',
    add column is_range boolean not null default false;

alter table order_changes
    add column tenant text not null default 'unknown',
    add column next_step_at timestamptz not null default now(),
    add column failures integer not null default 0,
    add column last_error text;
