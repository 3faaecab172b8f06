-- Return whether consumers fetch a transport's deliveries, so that dispatchers skip them. The planner inlines this.
create or replace function is_pulled(p_transport transport) returns boolean language sql immutable parallel safe as $$
    select p_transport = 'pull'
$$;
