-- Return whether an unfinished delivery is past its ack deadline or, if it was not received, older than its retry window.
-- Such a retry is still sent.
--
-- `p_started_at` is its `generation_started_at`, which is null before the first attempt. `p_retry` is its endpoint's
-- retry policy. `p_window_seconds` applies if that policy has neither a preset nor a window.
create or replace function is_overdue(
    p_received_at timestamptz, p_started_at timestamptz, p_retry jsonb, p_window_seconds double precision,
    p_preset_seconds double precision, p_ack_seconds double precision
) returns boolean language sql stable as $$
    select case
        when p_received_at is not null then p_received_at + p_ack_seconds * interval '1 second' <= now()
        when p_started_at is null then false
        when p_retry ? 'window_seconds' then p_started_at + (p_retry ->> 'window_seconds')::float8 * interval '1 second' <= now()
        when p_retry ? 'preset' then p_started_at + p_preset_seconds * interval '1 second' <= now()
        else p_started_at + p_window_seconds * interval '1 second' <= now()
    end
$$;
