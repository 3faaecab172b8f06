-- Trigger: just before a customer's deletion commits, wait for the appends that have already checked their customers.
--
-- No event is therefore stored for a customer after its deletion. One advisory lock serves all customers, because a row
-- lock per customer would make every append write to `tenants`.
--
-- A waiting lock request blocks every later append. The waits are therefore short for the first minute, which outlasts
-- any large append.
create or replace function wait_for_appends() returns trigger language plpgsql as $$
declare
    usual_timeout text := current_setting('lock_timeout');
begin
    for try in 1 .. 600 loop
        begin
            set local lock_timeout = '50ms';
            perform pg_advisory_xact_lock(hashtext('customer_appends'));
            perform set_config('lock_timeout', usual_timeout, true);
            return null;
        exception when lock_not_available then
            perform pg_sleep(0.05);
        end;
    end loop;
    perform pg_advisory_xact_lock(hashtext('customer_appends'));
    return null;
end $$;
