-- Return whether vendors' events follow other rules than an endpoint's own. The planner inlines this function.
--
-- They do unless the endpoint opts out, or has a source and a complete `retry`. See relay.domain.delivery.vendor_retries.
-- Migration 0124 installs this before the column `source` exists, so that is read from JSON.
-- Idioms (docs/internals/sql.md): index match.
create or replace function has_vendor_retries(e endpoints) returns boolean language sql stable as $$
    select case when coalesce(e.retry in ('{}', 'null'), true) then true
                when e.retry ? 'preset' then to_jsonb(e) ->> 'source' is null
                when e.retry -> 'max_attempts' <= '12' or e.retry -> 'window_seconds' <= '1800' then false
                when e.retry ?& '{max_attempts, base_seconds, max_seconds, window_seconds}'
                    then to_jsonb(e) ->> 'source' is null
                else true end
$$;

-- Return whether an endpoint can have deliveries that follow the retry rules for vendors' events.
--
-- Callers use this to avoid reading the journal in a tenant without a vendor source.
create or replace function may_retry_for_vendors(p_endpoint uuid) returns boolean language plpgsql stable as $$ begin
    return exists (
        select from endpoints e
        where e.id = p_endpoint and has_vendor_retries(e)
          and exists (select from sources s where s.tenant = e.tenant and s.removed_at is null and s.provider is not null));
end $$;

-- Return an endpoint's untried deliveries of vendors' events that have been due since `p_from` or later, newest first.
--
-- Each check reads the journal, so only the newest 200 untried deliveries are checked, and none in a tenant without a
-- vendor source. A delivery that is missed waits until the circuit breaker closes.
create or replace function untried_vendor_events(e endpoints, p_from timestamptz, p_count integer) returns uuid[]
language plpgsql stable as $$ begin
    if not may_retry_for_vendors(e.id) then
        return '{}';
    end if;
    return array(
        select q.id from (
            select d.id, d.journal_day, d.receipt_id from deliveries d
            where d.endpoint_id = e.id and tries_rank(d.status, d.attempts) = 0
              and d.due_at between coalesce(p_from, '-infinity') and now()
            order by d.due_at desc limit 200
        ) q
        where is_vendor_event(q.journal_day, q.receipt_id)
        limit p_count);
end $$;
