-- Clear the payloads, forwarded headers, channels, subjects and stored responses of locked events.
--
-- An event gets the hash of its empty payload, because the original hash could confirm a guess. The hashes of
-- its transformed payloads are removed for the same reason. A source's test keeps its mark.
-- Return the number of events that were not erased before.
create or replace function clear_payloads(p_receipts uuid[], p_deliveries uuid[]) returns bigint language plpgsql as $$
declare
    erased bigint := 0;
    event record;
begin
    for event in select r.id, r.journal_day from receipts r where r.id = any (p_receipts) order by r.id loop
        update journal j
        set payload = '', payload_sha256 = sha256(''), channels = null, erased_at = now(),
            forwarded = case when is_source_test(j.forwarded) then '[["relay-test", "true"]]'::jsonb end
        where j.day = event.journal_day and j.receipt_id = event.id and j.erased_at is null;
        erased := erased + found::integer;
    end loop;
    delete from event_subjects s where s.receipt_id = any (p_receipts);

    update delivery_attempts a set snippet = null, reason = null, response_headers = null
    where a.delivery_id = any (p_deliveries) and a.outcome_class <> 'deferred'
      and num_nonnulls(a.snippet, a.reason, a.response_headers) > 0;
    perform hold_order_keys(p_deliveries);
    update deliveries d
    set last_error = null, order_key = null, success_snippet = null, success_headers = null,
        -- See precedes_forgotten. A second erasure changes neither.
        (series, order_no) = (select erased_series(j.type, d.series <> erased_series(j.type, false)), j.number
                              from journal j
                              where j.day = d.journal_day and j.receipt_id = d.receipt_id
                                and d.series is not null and d.status = 'delivered' and d.canceled_at is null),
        script_runs = (select jsonb_agg(r.run - 'sha256' order by r.ordinal)
                       from jsonb_array_elements(d.script_runs) with ordinality as r (run, ordinal))
    where d.id = any (p_deliveries)
      and num_nonnulls(d.last_error, d.order_key, d.series, d.success_snippet, d.success_headers, d.script_runs) > 0;
    -- The stored response to a delivery's re-drive includes `last_error`.
    update request_keys k
    set answer = convert_to(jsonb_set(convert_from(k.answer, 'UTF8')::jsonb, '{last_error}', 'null')::text, 'UTF8')
    from deliveries d
    where d.id = any (p_deliveries) and d.redriven_at is not null and k.tenant = d.tenant
      and position(convert_to(d.id::text, 'UTF8') in k.answer) > 0 and position('"last_error"' in k.answer) > 0;
    return erased;
end $$;
