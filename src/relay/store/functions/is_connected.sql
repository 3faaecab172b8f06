-- Return whether an attempt with this error, or none, had connected to the receiver. The planner inlines this function.
create or replace function is_connected(p_error text) returns boolean language sql immutable as $$
    select coalesce(p_error <> all (array['dns_failed', 'dns_timeout', 'connect_refused', 'connect_failed',
                                          'connect_timeout', 'tls_failed', 'tls_certificate', 'oauth2_failed']), true)
$$;
