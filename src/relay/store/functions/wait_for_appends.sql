-- Trigger: just before a customer's deletion commits, wait for the appends that have already checked their customers.
--
-- No event is therefore stored for a customer after its deletion. One advisory lock serves all customers, because a row
-- lock per customer would make every append write to `tenants`.
create or replace function wait_for_appends() returns trigger language plpgsql as $$ begin
    perform pg_advisory_xact_lock(hashtext('customer_appends'));
    return null;
end $$;
