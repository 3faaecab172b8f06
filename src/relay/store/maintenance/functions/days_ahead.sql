-- Return the number of consecutive UTC days after today that have a partition of `p_parent`.
--
-- The result is -1 if today has none. The default partition does not count.
create or replace function days_ahead(p_parent text) returns bigint language sql stable set timezone = 'UTC' as $$
    -- The rows come in the order of their ordinals, so the search stops at the first day without a partition.
    select d.ahead - 1
    from generate_series(0, 400) with ordinality as d (ahead, ordinal)
    where not exists (
        select from partitions_of(p_parent) p
        where not p.is_default and coalesce(p.from_at <= now()::date + d.ahead, true)
          and coalesce(p.below_at > now()::date + d.ahead, true))
    order by d.ordinal limit 1
$$;
