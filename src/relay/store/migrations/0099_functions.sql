-- Create or replace the functions that the preceding migrations need. Some call others that are defined later.
set local check_function_bodies = off;

-- Return the fields that describe a delivery in an operational event, or an empty object if it does not exist.
--
-- Response bodies and error messages are left out, because they can contain credentials or personal data.
create or replace function describe_delivery(p_delivery uuid) returns jsonb language plpgsql stable as $$ begin
    return coalesce((
        select jsonb_build_object(
            'receipt_id', 'rcp_' || replace(r.id::text, '-', ''), 'event_id', event_id_of(r.id, r.event_id),
            'event_type', r.type,
            'last_attempt', (
                select jsonb_build_object('attempt', a.attempt, 'at', api_timestamp(a.at),
                                          'status_code', a.status_code, 'error_class', a.error_class)
                from delivery_attempts a where a.delivery_id = d.id and a.outcome_class <> 'deferred'
                order by a.at desc limit 1))
        from deliveries d join receipts r on r.id = d.receipt_id where d.id = p_delivery
    ), '{}');
end $$;

-- Unpack an endpoint's counts from recent_attempts.
create or replace function recent_attempts_of(p_endpoint uuid, p_since timestamptz)
returns table (at timestamptz, bucket smallint, failed boolean, acked boolean, attempts integer)
language sql stable as $$
    select r.at, r.buckets[i], r.failed[i], r.acked[i], r.attempts[i]
    from recent_attempts r cross join unnest(array_positions(r.endpoints, p_endpoint)) as i
    where r.shard = get_byte(uuid_send(p_endpoint), 15) and r.at >= p_since and p_endpoint = any (r.endpoints)
    offset 0
$$;

-- Restore the void events among the given receipts, and return their ids.
--
-- replay_keys calls this when a sender retries with the same idempotency key. The deliveries become due immediately.
-- `owed_by` is set to this transaction, so dispatchers wait for it to reach the quorum before sending. The
-- deliveries of an event that was erased while it was void are discarded instead.
create or replace function revive_events(p_receipts uuid[]) returns uuid[] language plpgsql as $$
declare
    owed uuid[];
    revived uuid[];
begin
    if not exists (select from receipts r where r.id = any (p_receipts) and r.void_at is not null) then
        return '{}';
    end if;
    owed := deliveries_of(p_receipts);
    perform from deliveries d where d.id = any (owed) order by d.id for no key update of d;
    perform from receipts r where r.id = any (p_receipts) order by r.id for no key update;
    with again as (
        update receipts r
        set void_at = null, unrouted_at = case when r.reason = 'no_route' then now() end,
            outcome = case when r.expected = 0 and r.reason is null then 'no_subscribers'::receipt_outcome end,
            closed_at = case when r.expected = 0 and r.reason is null then now() end
        where r.id = any (p_receipts) and r.void_at is not null
        returning r.id
    )
    select coalesce(array_agg(a.id), '{}') into revived from again a;
    update deliveries d set status = 'pending', due_at = now(), owed_by = pg_current_xact_id()
    where d.id = any (owed) and d.receipt_id = any (revived) and d.status = 'void';
    perform erase_events(array(
        select r.id from receipts r
        where r.id = any (revived) and (select j.erased_at is not null from journal j
                                        where j.day = r.journal_day and j.receipt_id = r.id)
    ));
    return revived;
end $$;

-- Build a latency histogram from distinct buckets, numbered from 0, and their counts. The other buckets are null.
create or replace function to_histogram(p_buckets smallint[], p_counts bigint[]) returns bigint[]
language plpgsql immutable as $$
declare
    histogram bigint[] := array_fill(null::bigint, '{48}');
begin
    for i in 1 .. cardinality(p_buckets) loop
        histogram[p_buckets[i] + 1] := p_counts[i];
    end loop;
    return histogram;
end $$;
