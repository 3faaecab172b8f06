-- Consume marks with take_order_marks, and make the next delivery of each marked key due if it is that delivery's turn.
--
-- A key's deliveries sort with the one that has the turn first, then by journal position. The first one is released if
-- it is parked: it becomes due now, or at its scheduled time. Otherwise, it has the turn or is a blocking dead letter,
-- and its end will mark the key again. A mark commits with its cause and is deleted with its release, so a crash loses neither.
--
-- Nothing else unparks an ordered delivery, and one call runs at a time. Two concurrent calls could each see a
-- different first delivery and release both. This function never waits for a lock.
--
-- Return the numbers of consumed marks and released deliveries, and those deliveries' endpoints. `marks` is null if
-- another call is running.
create or replace function release_in_turns(
    p_batch integer, p_from text,
    out marks integer, out released integer, out endpoints uuid[], out resume_from text, out has_more boolean
) language plpgsql as $$
declare
    taken order_marks[];
    keys_per_range integer;
begin
    released := 0;
    endpoints := '{}';
    if not pg_try_advisory_xact_lock(hashtext('release_ordered')) then
        resume_from := p_from;
        has_more := true;
        return;
    end if;
    select t.taken, t.resume_from, t.has_more,
           p_batch / greatest((select count(*) from unnest(t.taken) m where m.is_range), 1)
    into taken, resume_from, has_more, keys_per_range from take_order_marks(p_batch, p_from) t;
    marks := cardinality(taken);
    if marks = 0 then
        return;
    end if;

    -- This statement has a later snapshot, so it sees the cause of every consumed mark.
    with first as materialized (
        select f.id, f.tenant, k.endpoint_id, k.order_key, f.due_at = parked_at() as is_parked
        from (select distinct m.endpoint_id, r.order_key
              from unnest(taken) m cross join lateral unnest(
                  case when m.is_range then split_order_range(m, keys_per_range) else array[m.order_key] end
              ) as r (order_key)) k
        cross join lateral first_in_order(k.endpoint_id, k.order_key) f
        where f.status = 'pending' and f.due_at > now()
          -- A hold, a change of the endpoint's ordering and a recovery all end with a new mark.
          and not exists (select from order_marks h
                          where h.endpoint_id = k.endpoint_id and h.order_key = k.order_key and h.held_until > now()
                          offset 0)
          and not exists (select from order_changes c where c.endpoint_id = k.endpoint_id offset 0)
          and not exists (select from recovery_tasks t where t.endpoint_id = k.endpoint_id and t.holds_order offset 0)
    ), unparked as (
        update deliveries d set due_at = greatest(now(), d.scheduled_for)
        where d.id = any (array(
            select l.id from first f cross join lateral (
                select d0.id from deliveries d0
                where d0.id = f.id and d0.status::text = 'pending' and d0.order_key is not distinct from f.order_key
                for no key update skip locked
            ) l
            where f.is_parked))
        returning d.id, d.endpoint_id
    ), postponed as (
        insert into order_marks (tenant, endpoint_id, order_key)
        select f.tenant, f.endpoint_id, f.order_key from first f
        where case when f.is_parked then f.id not in (select u.id from unparked u) else yield_turn(f.id) end
    )
    select count(*), coalesce(array_agg(distinct u.endpoint_id), '{}') into released, endpoints from unparked u;
    if released > 0 then
        -- A named endpoint does not wait for a scan of other tenants' queues. See store/queue/wakeups.py.
        -- 200 is MAX_ENDPOINTS there, because a notification holds only 8,000 bytes.
        perform pg_notify('relay_wakeups', case when cardinality(endpoints) > 200 then ''
                                                else replace(array_to_string(endpoints, ' '), '-', '') end);
    end if;
end $$;
