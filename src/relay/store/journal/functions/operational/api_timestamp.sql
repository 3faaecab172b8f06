-- Format a time as the API does: in UTC, with milliseconds.
create or replace function api_timestamp(p_time timestamptz) returns text language sql stable as $$
    select to_char(p_time at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"')
$$;
