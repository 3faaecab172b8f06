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

-- Add up the rows of a two-dimensional array, bucket by bucket. A bucket that is null in every row stays null.
create or replace function sum_histograms(p_histograms bigint[]) returns bigint[] language plpgsql immutable as $$
declare
    total bigint[];
    histogram bigint[];
begin
    foreach histogram slice 1 in array p_histograms loop
        if total is null then
            total := histogram;
            continue;
        end if;
        for bucket in 1 .. cardinality(histogram) loop
            continue when histogram[bucket] is null;
            total[bucket] := coalesce(total[bucket], 0) + histogram[bucket];
        end loop;
    end loop;
    return total;
end $$;
