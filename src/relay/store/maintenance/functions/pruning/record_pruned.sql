-- Add positions to pruned_ranges, merged with the day's neighboring ranges so that the table stays small.
create or replace function record_pruned(p_day date, p_partition smallint, p_positions int8multirange) returns void
language plpgsql as $$
declare
    previous bigint := (
        select p.first from pruned_ranges p
        where p.day = p_day and p.partition = p_partition and p.first < lower(p_positions)
        order by p.first desc limit 1);
    merged int8multirange;
begin
    with neighbors as (
        delete from pruned_ranges p
        where p.day = p_day and p.partition = p_partition
          and p.first between coalesce(previous, lower(p_positions)) and upper(p_positions)
        returning int8range(p.first, p.last, '[]') as span
    )
    select p_positions + coalesce(range_agg(n.span), '{}') into merged from neighbors n;
    insert into pruned_ranges (day, partition, first, last)
    select p_day, p_partition, lower(m.span), upper(m.span) - 1 from unnest(merged) as m (span);
end $$;
