-- Return whether an attempt with this error, or none, had connected to the receiver. The planner inlines this function.
create or replace function is_connected(p_error text) returns boolean language sql immutable as $$
    select coalesce(p_error <> all (array['dns_failed', 'dns_timeout', 'connect_refused', 'connect_failed',
                                          'connect_timeout', 'tls_failed', 'tls_certificate', 'oauth2_failed',
                                          'refused_url', 'refused_address']), true)
$$;

-- Return whether an endpoint's `last_error` means that Relay could not build the request, so the receiver is not at fault.
create or replace function is_unsent_error(p_error text) returns boolean language sql immutable as $$
    select coalesce(p_error in ('transformation_failed', 'signing_failed'), false)
$$;
