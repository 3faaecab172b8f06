-- Return the type under which an operational event goes to Svix-style subscribers, or null if Svix has no such event.
--
-- Svix reports an endpoint that a user disabled as updated.
create or replace function svix_event_type(p_event jsonb) returns text language sql immutable as $$
    select case
        when e.type like 'relay.svix.%' then e.type
        when e.type = 'relay.delivery.exhausted' then 'relay.svix.message.attempt.exhausted'
        when p_event ->> 'cause' = 'manual' then 'relay.svix.endpoint.updated'
        when e.type in ('relay.endpoint.created', 'relay.endpoint.updated', 'relay.endpoint.deleted',
                        'relay.endpoint.disabled') then replace(e.type, 'relay.', 'relay.svix.')
    end
    from (select p_event ->> 'type') as e (type)
$$;
