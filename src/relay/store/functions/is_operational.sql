-- Return whether an event type is one that Relay uses for operational events or notices.
create or replace function is_operational(p_type text) returns boolean language sql immutable as $$
    select p_type like 'relay.endpoint.%' or p_type like 'relay.delivery.%' or p_type like 'relay.svix.%'
           or p_type = 'relay.notice'
$$;
