-- Consume up to `p_batch` marks, and make the next delivery of each marked key due if it is that delivery's turn.
--
-- A key's deliveries sort with the one that has the turn first, then by journal position. The first one is released if
-- it is parked. Otherwise, it is due, in flight, waiting for a retry or a blocking dead letter, and its end will mark
-- the key again. A mark commits with its cause and is deleted with its release, so a crash loses neither.
--
-- Nothing else unparks an ordered delivery, and one call runs at a time. Two concurrent calls could each see a
-- different first delivery and release both. This function never waits for a lock.
--
-- Return the numbers of consumed marks and released deliveries. `marks` is null if another call is running.
create or replace function release_ordered(p_batch integer, out marks integer, out released integer)
language plpgsql as $$
declare
    marked_endpoints uuid[];
    marked_keys bigint[];
begin
    released := 0;
    if not pg_try_advisory_xact_lock(hashtext('release_ordered')) then
        return;
    end if;
    with consumed as (
        delete from order_marks m where m.id = any (array(
            select m0.id from order_marks m0 where m0.held_until is null or m0.held_until <= now()
            order by m0.id limit p_batch for update skip locked))
        returning m.endpoint_id, m.order_key
    )
    select count(*), array_agg(c.endpoint_id), array_agg(c.order_key) into marks, marked_endpoints, marked_keys
    from consumed c;
    if marks = 0 then
        return;
    end if;

    -- This statement has a later snapshot, so it sees the cause of every consumed mark.
    with first as materialized (
        select f.id, k.endpoint_id, k.order_key
        from (select distinct * from unnest(marked_endpoints, marked_keys) as m (endpoint_id, order_key)) k
        cross join lateral first_in_order(k.endpoint_id, k.order_key) f
        where f.status = 'pending' and f.due_at = parked_at()
          -- A hold, a change of the endpoint's ordering and a recovery all end with a new mark.
          and not exists (select from order_marks h
                          where h.endpoint_id = k.endpoint_id and h.order_key = k.order_key and h.held_until > now()
                          offset 0)
          and not exists (select from order_changes c where c.endpoint_id = k.endpoint_id offset 0)
          and not exists (select from recovery_tasks t where t.endpoint_id = k.endpoint_id and t.holds_order offset 0)
    ), unparked as (
        update deliveries d set due_at = now()
        where d.id = any (array(
            select l.id from first f cross join lateral (
                select d0.id from deliveries d0
                where d0.id = f.id and d0.status::text = 'pending' and d0.order_key is not distinct from f.order_key
                for no key update skip locked
            ) l))
        returning d.id
    ), postponed as (
        insert into order_marks (endpoint_id, order_key)
        select f.endpoint_id, f.order_key from first f where f.id not in (select u.id from unparked u)
    )
    select count(*) into released from unparked;
    if released > 0 then
        perform pg_notify('relay_wakeups', '');
    end if;
end $$;
