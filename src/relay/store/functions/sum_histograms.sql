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
