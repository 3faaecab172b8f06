-- Fill the expiry queue and mark its due rows as ready. Return whether there may be more to do.
--
-- One process does this at a time. No events are read while no tenant has a payload retention.
create or replace function find_expired_payloads(p_limit integer) returns boolean language plpgsql as $$
declare
    has_new boolean := false;
    has_stored boolean := false;
    due uuid[];
begin
    if not pg_try_advisory_xact_lock(hashtextextended('payload expiry', 0)) then
        return false;
    end if;
    if (select min(t.payload_retention_seconds) from tenants t) is not null
       or (select bool_or(t.svix_payload_retention) from tenants t where t.svix_payload_retention)
       or exists (select from payload_scans) then
        has_new := scan_new_payloads(p_limit);
        has_stored := scan_stored_payloads(p_limit);
    else
        delete from payload_cursors;
    end if;
    due := array(
        select x.receipt_id from payload_expiries x where x.due_at <= now()
        order by x.due_at limit p_limit for update skip locked
    );
    update payload_expiries x set due_at = null where x.receipt_id = any (due);
    return has_new or has_stored or cardinality(due) = p_limit;
end $$;
