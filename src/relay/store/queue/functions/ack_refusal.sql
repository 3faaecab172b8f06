-- Return why an explicit ack may not complete a delivery, or null if it may. See relay.domain.delivery.acks.
-- `p_attempts` is the result of `attempts_to_ack`.
create or replace function ack_refusal(p_via text, p_attempts integer, p_received_at timestamptz, p_endpoint uuid)
returns text language plpgsql stable as $$ begin
    if p_via in ('manual', 'unknown') then
        return null;
    elsif p_attempts = 0 then
        return 'not_attempted';
    elsif p_via = 'consumer' then
        return null;
    -- A delivery that already waits for an ack keeps waiting if its endpoint changes to `ack: response`.
    elsif p_received_at is not null or (select e.ack = 'explicit' from endpoints e where e.id = p_endpoint) then
        return null;
    end if;
    return 'not_explicit';
end $$;

-- Return a delivery's attempts, or zero if it was acknowledged and resent, and that resend has not been attempted.
--
-- The claim counts an attempt before its request is sent, so an ack can precede the attempt's record. The attempts of
-- earlier generations count too, because a consumer may finish its work after Relay has queued the delivery again.
-- But a repeat of the old ack must not drop a user's resend. The planner inlines this function.
create or replace function attempts_to_ack(p_id uuid, p_attempts integer, p_generation integer, p_generation_attempts integer)
returns integer language sql volatile as $$
    select case when p_generation > 0 and p_generation_attempts = 0 and is_unattempted_since_ack(p_id) then 0
                else p_attempts end
$$;

-- Return whether a generation of the delivery was acknowledged, and no later one has an attempt on record.
-- It is volatile, so that it sees a resend whose lock its caller has waited for.
create or replace function is_unattempted_since_ack(p_id uuid) returns boolean language plpgsql volatile as $$
declare
    acked past_generations;
begin
    select * into acked from past_generations g
    where g.delivery_id = p_id and g.acked_at is not null
    order by g.generation desc limit 1;
    if not found then
        return false;
    end if;
    return not exists (
        select from delivery_attempts a
        where a.delivery_id = p_id
          and a.at >= acked.redriven_at
          and a.generation > acked.generation
          and a.outcome_class <> 'deferred');
end $$;
