-- Dead letters stay in their series, and each vendor source has its own. See docs/decisions/ordering.md.
-- The functions that write `series` change here, so that the backfill misses no delivery of a running process.
--
-- functions: blocks_key, dead_in_series, insert_parked_deliveries, is_canceled, is_source_test, is_test_event, keep_order, mark_series, order_deliveries, order_key_for, order_number_runs, ordering_key_of, parked_at, series_of, set_order_keys, set_series, type_in_series, wait_ends_at
select lock_alone(array['deliveries'::regclass, 'order_changes'::regclass]);

-- The change has reordered the backlog, and now gives delivered events their series. It no longer holds any key.
alter table order_changes add column reads_history boolean not null default false;

-- The series whose dead letters the sequencer must check.
create table series_marks (
    id bigint generated always as identity primary key,
    tenant text not null,
    endpoint_id uuid not null,
    series bigint not null
) with (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000, autovacuum_vacuum_cost_delay = 0,
        vacuum_truncate = false);
