-- Return the type of the event that a vendor has redelivered, and whether that first copy is lost.
--
-- It is lost if retention removed its payload before it reached any endpoint. Its idempotency key is then deleted, so
-- that the redelivery can become an event. An erased event is never lost. Retention also removes the subject, so any
-- later erasure by subject in the tenant may have meant this event.
create or replace function review_duplicate(
    p_tenant text, p_source text, p_key text, p_receipt uuid, p_has_subject boolean
) returns table (type text, is_lost boolean) language plpgsql as $$
begin
    select r.type, r.is_payload_expired into type, is_lost from receipts r where r.id = p_receipt;
    if is_lost then
        is_lost := not exists (
            select from deliveries d
            where d.id = any (deliveries_of(array[p_receipt])) and (d.status = 'delivered' or d.received_at is not null)
        ) and not (p_has_subject and exists (
            select from erasures e, tenants t
            where e.id > p_receipt and t.id = p_tenant
              and coalesce(e.covers, e.tenant) in ('*', t.id, t.id || '/*', t.parent || '/*')
        ));
    end if;
    if is_lost then
        delete from idempotency_keys i
        where i.tenant = p_tenant and i.source = p_source and i.key = p_key and i.receipt_id = p_receipt;
    end if;
    return query select type, is_lost is true;
end $$;
