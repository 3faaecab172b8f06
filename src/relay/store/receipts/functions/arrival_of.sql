-- Return whether a delivery's endpoint got its event, in any generation: `yes`, `maybe` or `no`.
--
-- A request can succeed after its delivery was canceled. An attempt that a script canceled sent nothing.
create or replace function arrival_of(d deliveries) returns text language sql stable as $$
    select case when (select a.at from first_ack_of(d) a) is not null or d.received_at is not null then 'yes'
                when successes.sent > 0 then 'yes'
                when d.attempts > successes.unsent then 'maybe'
                else 'no' end
    from (select count(*) filter (where not is_canceled(d.script_runs, a.generation)) as sent,
                 count(*) filter (where is_canceled(d.script_runs, a.generation)) as unsent
          from all_attempts a where d.attempts > 0 and a.delivery_id = d.id and a.outcome_class = 'success') successes
$$;
