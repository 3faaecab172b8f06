-- 0.12.0 calls these to find the skipped events that have no delivery. Remove in 0.14.0.

-- Return the periods whose skipped events a recovery sends, each with the versions of the rules that routed those events.
-- A period that has just ended is listed even without any, because the recovery must wait for the appends in progress.
create or replace function skips_to_recover(p_endpoint uuid, p_since timestamptz, p_kind text, p_is_named boolean)
returns table (disabled_at timestamptz, enabled_at timestamptz, versions int8range) language sql stable as $$
    select p.disabled_at, p.enabled_at, covered.versions
    from disabled_periods p
    cross join lateral (
        select case when p_kind = 'missing' and p_is_named then p.missing_versions
                    when p.cause = 'manual' then 'empty'
                    else p.rules_versions * p.missing_versions end as versions
    ) covered
    where p.endpoint_id = p_endpoint
      and p.skips
      and p_kind <> 'retries'
      and (not isempty(covered.versions) or p.cause <> 'manual' and p.enabled_at > now() - interval '1 minute')
      and coalesce(p.enabled_at >= safe_cutoff(p_since), true)
$$;

-- Return how many of the events that an endpoint skipped are still missing, up to 1,000, and when the oldest arrived.
create or replace function skipped_events(p_endpoint uuid) returns table (skipped integer, oldest_at timestamptz)
language sql stable as $$
    select least(coalesce(sum(p.skipped), 0), 1000)::integer, min(p.oldest_skipped_at)
    from disabled_periods p where p.endpoint_id = p_endpoint
$$;

-- Return the periods that ended at or after `p_since`, or have not ended, in which an endpoint skipped events although
-- no person wanted it to.
create or replace function periods_to_recover(p_endpoint uuid, p_since timestamptz) returns setof disabled_periods
language sql stable as $$
    select p.* from disabled_periods p
    where p.endpoint_id = p_endpoint and p.skips and p.cause <> 'manual' and coalesce(p.enabled_at >= safe_cutoff(p_since), true)
$$;
