-- Return the event that reports a delivery whose attempts or time ran out, for append_operational_events.
create or replace function exhausted_event(p_endpoint uuid, p_delivery uuid, p_reason text) returns jsonb
language sql stable as $$
    select jsonb_build_object('type', 'relay.delivery.exhausted', 'endpoint_id', p_endpoint, 'delivery_id', p_delivery,
                              'reason', p_reason)
$$;
