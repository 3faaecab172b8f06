-- Fail if the transaction has taken more than `p_seconds`, after which its caller has reported a timeout.
--
-- A statement outside a transaction block commits even if its client is gone. Call this after its last lock.
create or replace function require_deadline(p_seconds double precision) returns void language plpgsql as $$
begin
    if clock_timestamp() > now() + p_seconds * interval '1 second' then
        raise exception using errcode = 'query_canceled', message = 'the statement finished after its time limit';
    end if;
end $$;
