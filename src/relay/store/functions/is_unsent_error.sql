-- Return whether an endpoint's `last_error` means that Relay could not build the request, so the receiver is not at fault.
create or replace function is_unsent_error(p_error text) returns boolean language sql immutable as $$
    select coalesce(p_error in ('transformation_failed', 'signing_failed'), false)
$$;
