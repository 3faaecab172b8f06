-- Return a failed delivery's event type, and its latest error in the form of an endpoint's `last_error`.
create or replace function delivery_failure(p_delivery uuid) returns jsonb language plpgsql stable as $$ begin
    return (
        select jsonb_build_object(
            'event_type', (select r.type from receipts r where r.id = d.receipt_id),
            'is_permanent', d.status = 'dead' and d.dead_reason = 'permanent_failure',
            'error', coalesce((
                select coalesce(a.error_class, 'http_' || a.status_code) from delivery_attempts a
                where a.delivery_id = d.id and a.at >= d.generation_started_at
                  and (a.error_class is not null or a.status_code is not null)
                order by a.at desc limit 1), shown_reason(d.dead_reason::text, d.endpoint_id)))
        from deliveries d where d.id = p_delivery);
end $$;
