-- Return whether an endpoint's circuit breaker treats a delivery as with `breaker_holds: retries`.
create or replace function holds_only_retries(e endpoints, p_delivery uuid) returns boolean
language plpgsql stable as $$ begin
    return e.breaker_holds = 'retries' or has_vendor_retries(e) and exists (
        select from deliveries d where d.id = p_delivery and is_vendor_event(d.journal_day, d.receipt_id));
end $$;
