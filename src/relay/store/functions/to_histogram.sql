-- Build a latency histogram from distinct buckets, numbered from 0, and their counts. The other buckets are null.
-- There are 48 buckets, as in relay.domain.telemetry.attempt_stats.
create or replace function to_histogram(p_buckets smallint[], p_counts bigint[]) returns bigint[]
language plpgsql immutable as $$
declare
    histogram bigint[] := array_fill(null::bigint, '{48}');
begin
    for i in 1 .. cardinality(p_buckets) loop
        histogram[p_buckets[i] + 1] := p_counts[i];
    end loop;
    return histogram;
end $$;
