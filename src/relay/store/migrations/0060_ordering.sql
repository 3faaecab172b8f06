-- Ordered delivery. See docs/decisions/ordering.md.
select lock_alone(array['deliveries'::regclass, 'endpoints'::regclass]);

alter table endpoints
    add column ordering text not null default 'none' check (ordering in ('none', 'key', 'endpoint')),
    add column on_dead_letter text not null default 'block' check (on_dead_letter in ('block', 'skip'));
create index endpoints_ordered on endpoints (id) where ordering <> 'none' and removed_at is null;

-- The hash of the ordering key and the event's journal number. Both are null if the delivery is unordered.
alter table deliveries add column order_key bigint, add column order_no bigint;

-- Keys whose next delivery may be ready for release. A mark with `held_until` also holds its key back until then,
-- because the request for the erased delivery `held_by` may still be in flight.
create table order_marks (
    id bigint generated always as identity primary key,
    endpoint_id uuid not null,
    order_key bigint not null,
    held_until timestamptz,
    held_by uuid
) with (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000, autovacuum_vacuum_cost_delay = 0,
        vacuum_truncate = false);
create index order_marks_held on order_marks (endpoint_id, order_key) where held_until is not null;

-- Changes of `ordering` or `on_dead_letter` that have been applied to the endpoint's backlog up to `reached`.
create table order_changes (
    id bigint generated always as identity primary key,
    endpoint_id uuid not null,
    reached uuid not null default '00000000-0000-0000-0000-000000000000'
);
create index order_changes_of_endpoint on order_changes (endpoint_id);

-- Return the due time of a parked delivery, which is an ordered delivery that waits for its turn.
--
-- No claim reaches this time. It is finite because PostgreSQL cannot subtract infinite timestamps.
create or replace function parked_at() returns timestamptz language sql immutable parallel safe as $$
    select '9000-01-01 00:00:00+00'::timestamptz
$$;

create index deliveries_in_order on deliveries (endpoint_id, order_key, (status = 'dead' or due_at = parked_at()), order_no)
    where order_key is not null and status in ('pending', 'in_flight', 'dead');
create index deliveries_blocking on deliveries (endpoint_id, id) where order_key is not null and status = 'dead';

-- Park a finished delivery that becomes pending again, or mark the key of an ordered delivery that has finished.
create or replace function keep_order() returns trigger language plpgsql as $$ begin
    if new.status = 'pending' then
        if new.order_key is not null
           or exists (select from endpoints e where e.id = new.endpoint_id and e.ordering <> 'none') then
            perform order_deliveries(array[new.id]);
        end if;
        return null;
    end if;
    if new.status = 'dead' then
        update deliveries d set order_key = null, order_no = null
        where d.id = new.id
          and not (select blocks_key(e.on_dead_letter, new.dead_reason, new.discarded_at)
                   from endpoints e where e.id = new.endpoint_id);
    end if;
    insert into order_marks (endpoint_id, order_key) values (new.endpoint_id, new.order_key);
    return null;
end $$;

create trigger order_is_kept after update of status, discarded_at on deliveries for each row
    when (case when new.status = 'pending' then old.status in ('delivered', 'dead', 'void')
               else new.order_key is not null and new.status <> 'in_flight' end)
    execute function keep_order();

-- Hide the due time of a parked delivery, and add the event that it waits for.
create or replace view shown_deliveries as
select d.id, d.receipt_id, d.endpoint_id, d.tenant, e.name as consumer, d.status::text as status, d.attempts, d.acked_at,
       case when d.due_at = parked_at() then now() else d.due_at end as due_at,
       d.generation, d.dead_reason::text as dead_reason, d.dead_at, d.last_error, d.received_at, d.redriven_at,
       d.discarded_at, e.status::text as endpoint_status, g.gate is not null as lane_held, g.gate as held_reason,
       case when g.gate <> 'endpoint_concurrency' then opens_at(e, s, true) end as held_until,
       e.removed_at is not null as endpoint_removed,
       case when d.status = 'pending' and d.due_at = parked_at() then (
           select array[f.id::text, f.receipt_id::text, (select r.event_id from receipts r where r.id = f.receipt_id)]
           from (select f0.id, f0.receipt_id from deliveries f0
                 where f0.endpoint_id = d.endpoint_id and f0.order_key = d.order_key
                   and f0.status in ('pending', 'in_flight', 'dead')
                 order by f0.status = 'dead' or f0.due_at = parked_at(), f0.order_no limit 1) f
           where f.id <> d.id
       ) end as awaited
from deliveries d
join endpoints e on e.id = d.endpoint_id
join endpoint_state s on s.endpoint_id = d.endpoint_id
cross join lateral (
    select coalesce(closed_by(e, s, true, now()),
                    case when d.status = 'pending' and is_full(s) then 'endpoint_concurrency' end) as gate
) g
where d.status <> 'void';
