-- Check about `p_batch` ready payloads, shared equally among the next tenants after `p_after`.
--
-- Return the last tenant that had its turn, or null if there was none. The decision is made under the events' locks, so
-- a concurrent re-drive either reopens the receipt first or finds the payload gone. Concurrent calls skip each other's
-- rows.
-- Idioms (docs/internals/sql.md): range match, index order, skip scan, hidden filter.
create or replace function expire_payloads(p_after text, p_batch integer) returns text language plpgsql as $$
declare
    last_tenant text := p_after;
    turns text[];
    batch uuid[];
    locked uuid[];
    expired uuid[];
    held uuid[];
begin
    for n in 1 .. p_batch loop
        select min(x.tenant) into last_tenant from payload_expiries x where x.due_at is null and x.tenant > last_tenant;
        exit when last_tenant is null;
        turns := turns || last_tenant;
    end loop;
    if turns is null then
        return null;
    end if;
    batch := first_events(array(
        select x.receipt_id from unnest(turns) as t (id) cross join lateral (
            select x0.receipt_id from payload_expiries x0 where x0.due_at is null and x0.tenant between t.id and t.id
            order by x0.tenant, x0.receipt_id limit p_batch / cardinality(turns) for update skip locked
        ) x
    ), p_batch);
    select max(x.tenant) into last_tenant from payload_expiries x where x.receipt_id = any (batch);

    locked := try_lock_events(batch);
    perform expire_skipped(array_agg(p.receipt_id)) from payload_deadlines(locked) p where p.is_open and p.expires_at <= now();
    select coalesce(array_agg(p.receipt_id) filter (where not p.is_open), '{}'),
           array_agg(p.receipt_id) filter (where p.is_open)
    into expired, held from payload_deadlines(locked) p where p.expires_at <= now();
    perform clear_payloads(expired, deliveries_of(expired));
    -- A vendor's redelivery can replace these: see review_duplicate.
    update receipts r set is_payload_expired = true
    where r.id = any (expired) and r.canceled_at is null and (r.outcome in ('no_subscribers', 'expired') or r.discarded > 0);
    update receipts r set is_payload_held = true where r.id = any (held);

    delete from payload_expiries x where x.receipt_id = any (locked);
    update payload_expiries x set due_at = now() + interval '1 second' where x.receipt_id = any (batch);
    perform schedule_payloads(locked);  -- Their retention may have grown.
    return last_tenant;
end $$;

-- Expire the skipped deliveries of locked events. Unlike other dead letters, they do not hold a payload.
create or replace function expire_skipped(p_receipts uuid[]) returns void language plpgsql strict as $$
declare
    delivery_ids constant uuid[] := deliveries_of(p_receipts);
    skipped constant uuid[] := array(select d.id from deliveries d where d.id = any (delivery_ids) and is_skipped(d) is true);
begin
    perform end_deliveries(skipped, '{}', 'expired');
end $$;
