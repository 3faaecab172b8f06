-- Return an endpoint's deliveries in one status, other than void. To read them in id order through an index, order by
-- `endpoint_id` and `id`.
--
-- Each status has its own partial index, which a plan can use only for a constant status. The planner inlines this
-- function into one scan per status and runs only the scan that matches `p_status`. Comparing with `any` keeps it from
-- merging the two conditions on the status, and from getting the order out of the primary key. Pending deliveries
-- have two indexes, for those with a planned wait and those without, whose scans are merged.
-- Idioms (docs/internals/sql.md): range match, split scan.
create or replace function deliveries_to(p_endpoint uuid, p_status delivery_status) returns table (
    id uuid, receipt_id uuid, endpoint_id uuid, tenant text, journal_day date, due_at timestamptz, attempts integer,
    generation_started_at timestamptz, received_at timestamptz, last_error text, owed_by xid8, is_replayed boolean
) language sql stable as $$
    select d.id, d.receipt_id, d.endpoint_id, d.tenant, d.journal_day, d.due_at, d.attempts, d.generation_started_at,
           d.received_at, d.last_error, d.owed_by, d.is_replayed
    from (select *, 'pending'::delivery_status as scanned, false as has_wait from deliveries
          union all select *, 'pending'::delivery_status, true from deliveries
          union all select *, 'in_flight'::delivery_status, null::boolean from deliveries
          union all select *, 'delivered'::delivery_status, null::boolean from deliveries
          union all select *, 'dead'::delivery_status, null::boolean from deliveries) d
    where d.scanned = p_status and d.status = any (array[d.scanned]) and d.endpoint_id = any (array[p_endpoint])
      and case when d.has_wait then d.scheduled_for is not null when not d.has_wait then d.scheduled_for is null else true end
$$;
