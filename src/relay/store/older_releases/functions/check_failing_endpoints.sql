-- 0.6.0 reads exactly these two columns of `act_on_failing_endpoints`. Remove in 0.8.0.
create or replace function check_failing_endpoints(p_batch integer, p_report_seconds double precision)
returns table (consumer text, reason text) language plpgsql as $$
begin
    return query select f.consumer, f.reason from act_on_failing_endpoints(p_batch, p_report_seconds) f;
end $$;
