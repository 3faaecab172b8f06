-- Return the event that reports an endpoint as failing, for append_operational_events.
create or replace function failing_event(s endpoint_state) returns jsonb language sql stable as $$
    select jsonb_build_object('type', 'relay.endpoint.failing', 'endpoint_id', s.endpoint_id,
                              'delivery_id', s.failed_delivery, 'failing_since', api_timestamp(s.failing_since))
$$;
