-- Erase the payloads, forwarded headers and stored responses of events, and discard their undelivered deliveries.
--
-- The caller has checked the tenant. An erased event gets the hash of its empty payload, because the original hash
-- could confirm a guess. Leases end, so an attempt in flight is recorded as late: see erase_late_attempts. A void event
-- stays void, and revive_events discards its deliveries if the sender retries.
--
-- Return the number of events that were not erased before, and the number of receipts that closed.
create or replace function erase_events(p_receipts uuid[]) returns table (erased bigint, closed bigint)
language plpgsql as $$
declare
    delivery_ids uuid[] := lock_events(p_receipts);
    discarded_receipts uuid[];
    event record;
begin
    erased := 0;
    for event in select r.id, r.journal_day from receipts r where r.id = any (p_receipts) order by r.id loop
        update journal j set payload = '', payload_sha256 = sha256(''), forwarded = null, erased_at = now()
        where j.day = event.journal_day and j.receipt_id = event.id and j.erased_at is null;
        erased := erased + found::integer;
    end loop;
    delete from event_subjects s where s.receipt_id = any (p_receipts);

    update delivery_attempts a set snippet = null, reason = null, response_headers = null
    where a.delivery_id = any (delivery_ids) and a.outcome_class <> 'deferred'
      and num_nonnulls(a.snippet, a.reason, a.response_headers) > 0;
    -- An ordering key moves on, but not while a request for the erased event may be in flight. A pull consumer's
    -- lease can last for hours, and holds nothing.
    insert into order_marks (endpoint_id, order_key, held_until, held_by)
    select d.endpoint_id, d.order_key,
           (select d.lease_until from endpoints e where e.id = d.endpoint_id and e.transport::text <> 'pull'), d.id
    from deliveries d
    where d.id = any (delivery_ids) and d.order_key is not null;
    update deliveries d
    set last_error = null, order_key = null, order_no = null, success_snippet = null, success_headers = null
    where d.id = any (delivery_ids)
      and num_nonnulls(d.last_error, d.order_key, d.success_snippet, d.success_headers) > 0;
    -- The stored response to a delivery's re-drive includes `last_error`.
    update request_keys k
    set answer = convert_to(jsonb_set(convert_from(k.answer, 'UTF8')::jsonb, '{last_error}', 'null')::text, 'UTF8')
    from deliveries d
    where d.id = any (delivery_ids) and d.redriven_at is not null and k.tenant = d.tenant
      and position(convert_to(d.id::text, 'UTF8') in k.answer) > 0 and position('"last_error"' in k.answer) > 0;

    discarded_receipts := array(
        select d.receipt_id from deliveries d
        where d.id = any (delivery_ids) and d.status not in ('delivered', 'void') and d.discarded_at is null
        union all
        select r.id from receipts r where r.id = any (p_receipts) and r.unrouted_at is not null
    );
    update deliveries d
    set status = 'dead', dead_reason = 'erased', dead_at = coalesce(d.dead_at, now()),
        discarded_at = coalesce(d.discarded_at, now()), lease_token = null, lease_until = null
    where d.id = any (delivery_ids) and d.status not in ('delivered', 'void');
    update receipts r set reason = 'erased' where r.id = any (p_receipts) and r.reason = 'no_route' and r.void_at is null;
    update receipts r
    set discarded = r.discarded + g.discards, unrouted_at = null, closed_at = clock_timestamp(),
        outcome = 'closed_incomplete'
    from (select x.id, count(*)::integer as discards from unnest(discarded_receipts) as x (id) group by x.id) g
    where r.id = any (discarded_receipts) and r.id = g.id;
    get diagnostics closed = row_count;
    return next;
end $$;
