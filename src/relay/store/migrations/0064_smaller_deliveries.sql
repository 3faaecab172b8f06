-- Write fewer bytes per delivery: fewer index entries, and no attempt row for a first-time success.
select lock_alone(array['deliveries'::regclass]);

drop index deliveries_of_endpoint, deliveries_leased, deliveries_owed;

-- An endpoint's deliveries in each status. See functions/deliveries_to.sql. The condition on `endpoint_id` is always
-- true. It keeps lookups by id from scanning one of these indexes in full, if they were planned while it was small.
create index deliveries_to_pending on deliveries (endpoint_id, id) where status = 'pending' and endpoint_id is not null;
create index deliveries_to_delivered on deliveries (endpoint_id, id)
    where status = 'delivered' and endpoint_id is not null;
create index deliveries_to_dead on deliveries (endpoint_id, id) where status = 'dead' and endpoint_id is not null;

-- The reaper scans this index in full for expired leases.
create index deliveries_leased on deliveries (endpoint_id, id, lease_until) where status = 'in_flight';

-- Unfinished deliveries without a lease. Those with a lease are few, and deliveries_leased has them.
create index deliveries_owed on deliveries (tenant, id)
    where status in ('pending', 'in_flight', 'dead') and discarded_at is null and lease_token is null;

-- PostgreSQL prunes a page once it is 90% full. With a higher fillfactor, inserts then reuse the space that this frees.
alter table deliveries set (fillfactor = 95);

-- The first attempt, if it succeeded on the event's journal day. It has no row in delivery_attempts, and a re-drive
-- leaves it here. The order of the columns avoids padding.
alter table deliveries
    add column success_at timestamptz,
    add column success_wait_ms real,
    add column success_connect_ms real,
    add column success_send_ms real,
    add column success_first_byte_ms real,
    add column success_total_ms real,
    add column success_status_code smallint,
    add column success_snippet text,
    add column success_url text,
    add column success_headers text;

-- Attempts from both places. The filter is outside the union so that the planner can flatten it into index scans.
create view all_attempts as
select * from (
    select delivery_id, at, lease_token, attempt, generation, outcome_class, reason, deferred_for_ms, status_code,
           error_class, snippet, wait_ms, connect_ms, send_ms, first_byte_ms, total_ms, display_url, late,
           response_headers
    from delivery_attempts
    union all
    select id, success_at, null::uuid, 1, 0, 'success'::outcome_class, null::text, null::integer, success_status_code,
           null::text, success_snippet, success_wait_ms, success_connect_ms, success_send_ms, success_first_byte_ms,
           success_total_ms, success_url, false, success_headers
    from deliveries
) a
where at is not null;

-- One row: the delivery up to which retention has cleared the success_* columns.
create table success_expiry (reached uuid not null);
insert into success_expiry values ('00000000-0000-0000-0000-000000000000');
