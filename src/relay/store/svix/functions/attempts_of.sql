-- Return a delivery's attempts for the Svix API. `is_manual` marks the first attempt after a re-drive or replay.
--
-- `p_day` is the event's journal day. It rules out older partitions, with a margin for clocks and time zones. `p_is_late`
-- means that a re-drive or replay created the delivery.
create or replace function attempts_of(p_delivery uuid, p_day date, p_is_late boolean) returns table (
    id uuid, at timestamptz, is_success boolean, is_manual boolean, status_code smallint, response text,
    total_ms real, display_url text
) language sql stable as $$
    select attempt_id(a.delivery_id, a.at), a.at, a.outcome_class = 'success',
           a.generation > lag(a.generation, 1, case when p_is_late then -1 else 0 end) over (order by a.at),
           a.status_code,
           case when a.status_code is not null then a.snippet
                else coalesce(nullif(a.snippet, ''), a.reason,
                              case when a.outcome_class = 'permanent' and a.error_class is null then 'not sent' end) end,
           a.total_ms, a.display_url
    from all_attempts a
    where a.delivery_id = p_delivery and a.at >= p_day - 2
      and is_svix_attempt(a.delivery_id, a.at, a.generation, a.outcome_class, a.status_code, a.error_class)
$$;
