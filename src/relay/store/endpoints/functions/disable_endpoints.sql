-- Disable the given endpoints that are active, and return their events for append_operational_events.
--
-- `p_reasons` holds each endpoint's `state_reason`, and `p_cause` is `failing` or `gone`. The caller must have locked
-- the endpoints' states. expire_deliveries later dead-letters the backlog of an endpoint that skips.
create or replace function disable_endpoints(p_endpoints uuid[], p_reasons text[], p_cause text) returns jsonb
language plpgsql as $$
declare
    events jsonb;
    skipping uuid[];
begin
    perform from endpoints e where e.id = any (p_endpoints) order by e.id for no key update;
    with disabled as (
        update endpoints e
        set status = 'disabled', status_cause = p_cause, status_reason = p_reasons[array_position(p_endpoints, e.id)],
            revision = e.revision + 1, updated_at = now()
        where e.id = any (p_endpoints) and e.status = 'active' and e.removed_at is null
        returning e.id, e.when_disabled
    )
    select jsonb_agg(jsonb_build_object('type', 'relay.endpoint.disabled', 'endpoint_id', d.id, 'cause', p_cause,
                                        'failing_since', api_timestamp(s.failing_since))),
           array_agg(d.id) filter (where d.when_disabled = 'skip')
    into events, skipping
    from disabled d cross join lateral state_of(d.id) s;
    perform bump_rules(k.id) from unnest(skipping) as k (id);
    return coalesce(events, '[]');
end $$;
