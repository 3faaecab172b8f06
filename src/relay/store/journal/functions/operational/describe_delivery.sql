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
                                          'status_code', a.status_code,
                                          'error_class', case when d.dead_reason::text = 'transformation_failed'
                                                              then d.dead_reason::text else a.error_class end)
                from all_attempts a where a.delivery_id = d.id and a.outcome_class <> 'deferred'
                order by a.at desc limit 1))
        from deliveries d join receipts r on r.id = d.receipt_id where d.id = p_delivery
    ), '{}');
end $$;
