-- Return whether earlier deliveries will take every token that an endpoint has when it next sends. A pending delivery
-- that is due by then, at `p_due`, has no known time for its attempt.
--
-- To bound the cost, a bucket with over 1,000 tokens counts as enough.
create or replace function is_behind_backlog(p_endpoint uuid, p_due timestamptz) returns boolean
language plpgsql stable as $$
begin
    return exists (
        select from endpoints e
        cross join lateral state_of(p_endpoint) s
        cross join lateral (select greatest(now(), unblocked_at(e, s, true)) as sends_at offset 0) n
        cross join lateral (select greatest(whole_tokens(available_tokens(e, s, n.sends_at)), 1) as tokens offset 0) b
        cross join lateral (
            select from deliveries d
            where not is_pulled(e.transport) and p_due <= n.sends_at and b.tokens <= 1000
              and d.status = 'pending' and d.endpoint_id = p_endpoint
              and d.due_at between coalesce(s.looked_from, '-infinity') and p_due
            order by d.due_at offset b.tokens limit 1
        ) unpaid
        where e.id = p_endpoint);
end $$;
