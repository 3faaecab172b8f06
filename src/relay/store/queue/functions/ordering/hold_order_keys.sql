-- Mark the ordering keys of locked deliveries that are about to end. A key moves on, but not while a request may be in
-- flight, which the next event could overtake.
--
-- A pull consumer's lease can last for hours, and holds nothing. Its endpoint has no URL.
create or replace function hold_order_keys(p_deliveries uuid[]) returns void language plpgsql as $$ begin
    insert into order_marks (tenant, endpoint_id, order_key, held_until, held_by)
    select d.tenant, d.endpoint_id, d.order_key,
           (select d.lease_until from endpoints e where e.id = d.endpoint_id and e.url <> ''), d.id
    from deliveries d
    where d.id = any (p_deliveries) and d.order_key is not null;
end $$;
