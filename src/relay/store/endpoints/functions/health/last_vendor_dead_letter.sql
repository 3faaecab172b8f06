-- Return when an endpoint's latest dead letter of a vendor's event was created, in the last week and up to `p_until`.
--
-- Each check reads the journal, so only the latest 200 dead letters are checked. A script's failure counts only if the
-- endpoint's tenant can fix it.
create or replace function last_vendor_dead_letter(p_endpoint uuid, p_until timestamptz) returns timestamptz
language plpgsql stable strict as $$ begin
    return (
        select q.dead_at from (
            select d.dead_at, d.dead_reason, d.tenant, d.journal_day, d.receipt_id from deliveries d
            where d.endpoint_id = p_endpoint and d.status = 'dead' and d.discarded_at is null
              and d.dead_at between now() - interval '7 days' and p_until
            order by d.dead_at desc limit 200
        ) q
        where is_vendor_event(q.journal_day, q.receipt_id)
          and responsible_tenant(p_endpoint, q.tenant, q.dead_reason::text) = q.tenant
        limit 1);
end $$;
