-- The new values of the times in times_to_shift.

-- Move a time back by the step, if it is in the future.
create or replace function shifted(c clock_shift, p_time timestamptz) returns timestamptz language sql stable as $$
    select case when p_time > c.future then p_time - c.step else p_time end
$$;

-- Shift the end of a wait that lasts at most `p_longest`, unless the wait began after the step.
create or replace function shifted_end(c clock_shift, p_end timestamptz, p_start timestamptz, p_longest interval)
returns timestamptz language sql stable as $$
    select case when p_start between c.since and c.future and p_end <= p_start + p_longest then p_end
                else shifted(c, p_end) end
$$;

-- Move a source's cutoff to before every event of the new clock, if its journal number still excludes the earlier events.
create or replace function shifted_cutoff(c clock_shift, p_time timestamptz, p_number bigint) returns timestamptz
language sql volatile as $$
    select case when p_time > clock_timestamp() and p_number is not null then least(p_time - c.step, c.since) else p_time end
$$;

-- Shift the end of a planned wait. An endpoint's delay moves with its event, but the event's `deliver_at` stays.
create or replace function shifted_wait(c clock_shift, d deliveries) returns timestamptz language plpgsql stable as $$
declare
    chosen timestamptz;
begin
    if (d.scheduled_for > c.future) is not true then
        return d.scheduled_for;
    end if;
    select r.deliver_at into chosen from receipts r where r.id = d.receipt_id;
    if d.scheduled_for < chosen then  -- A user ended the wait.
        return d.scheduled_for - c.step;
    elsif (select j.committed_at > c.future from journal j where j.day = d.journal_day and j.receipt_id = d.receipt_id) then
        return greatest(d.scheduled_for - c.step, chosen);
    end if;
    return d.scheduled_for;
end $$;

-- Shift a delivery's due time, but not to before the end of its planned wait.
create or replace function shifted_due_time(c clock_shift, d deliveries) returns timestamptz language plpgsql stable as $$
begin
    if d.due_at <= c.future or d.due_at = parked_at() then
        return d.due_at;
    end if;
    -- The new clock timed the retry of an attempt that began after the step, or that spanned it.
    if d.claimed_at between c.since and c.future or d.due_at < d.claimed_at then
        perform from delivery_attempts a
        where a.delivery_id = d.id and a.at >= d.claimed_at and a.outcome_class = 'retryable';
        if found then
            return d.due_at;
        end if;
    end if;
    return greatest(d.due_at - c.step, shifted_wait(c, d));
end $$;

-- Shift the times in a notice recipient's memory or a source's activity. `p_field` is the name of this part of it.
--
-- A report's `expires_at` stays, because it is compared with history.
create or replace function shifted_json(c clock_shift, p_part jsonb, p_field text default '') returns jsonb
language plpgsql stable as $$
begin
    if jsonb_typeof(p_part) = 'object' then
        -- `suspected` maps the names of problems to times.
        return (select coalesce(jsonb_object_agg(
                    e.key, shifted_json(c, e.value, case when p_field = 'suspected' then 'since' else e.key end)), '{}')
                from jsonb_each(p_part) e);
    elsif jsonb_typeof(p_part) = 'array' then
        return to_jsonb(array(select shifted_json(c, e, p_field) from jsonb_array_elements(p_part) e));
    elsif p_field ~ '(^|_)(at|since|until|news|latest)$' and p_field <> 'expires_at' and p_part #>> '{}' ~ '^\d{4}-\d\d-\d\dT' then
        return to_jsonb(shifted(c, (p_part #>> '{}')::timestamptz));
    end if;
    return p_part;
end $$;
