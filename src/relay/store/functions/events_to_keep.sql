-- Return the receipt ids of up to `p_most` events of a day that must not be pruned.
--
-- An event is kept if its receipt is open, or if it was closed, voided or acknowledged within the last `p_delivered`
-- days. Closing as `expired` does not start that period. Inconsistent events are kept so that `relay verify` can report
-- them. `p_first` and `p_last` bound the day's ids.
create or replace function events_to_keep(
    p_day date, p_first uuid, p_last uuid, p_delivered double precision, p_most integer
) returns uuid[] language sql stable as $$
    select array(
        select k.id from (
            (select j.receipt_id as id from journal j
             left join receipts r on r.id = j.receipt_id
             where j.day = p_day
               and (r.id is null or j.partition not between 0 and 15 or j.number < 1
                    or (r.outcome is null and r.void_at is null)
                    or r.void_at > now() - p_delivered * interval '1 day'
                    or (r.outcome <> 'expired' and r.closed_at > now() - p_delivered * interval '1 day')
                    or (r.outcome = 'expired' and r.acked > 0 and exists (
                        select from deliveries d
                        where d.id between overlay(r.id::text placing '00000000' from 29)::uuid
                                       and overlay(r.id::text placing 'ffffffff' from 29)::uuid
                          and d.acked_at > now() - p_delivered * interval '1 day')))
             limit p_most)
            union
            select o.id from outstanding_between(p_first, p_last, p_most) o
        ) k limit p_most)
$$;
