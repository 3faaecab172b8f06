-- Return whether vendors' events follow other rules than an endpoint's own. The planner inlines this function.
--
-- They do unless the endpoint opts out, or has a source and a complete `retry`. See relay.domain.delivery.vendor_retries.
-- Migration 0124 installs this before the column `source` exists, so that is read from JSON.
create or replace function has_vendor_retries(e endpoints) returns boolean language sql stable as $$
    select case when coalesce(e.retry in ('{}', 'null'), true) then true
                when e.retry -> 'max_attempts' <= '12' or e.retry -> 'window_seconds' <= '1800' then false
                when e.retry ? 'preset' or e.retry ?& '{max_attempts, base_seconds, max_seconds, window_seconds}'
                    then to_jsonb(e) ->> 'source' is null
                else true end
$$;
