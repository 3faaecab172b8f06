-- Return why an explicit ack may not complete a delivery, or null if it may. See relay.domain.delivery.acks.
--
-- The claim counts an attempt before its request is sent, so an ack can precede the attempt's record. The attempts of
-- earlier generations count too, because a consumer may finish its work after Relay has queued the delivery again.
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
