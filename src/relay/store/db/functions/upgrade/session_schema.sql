-- Return the schema number of the Relay version that owns this session, or 0 if the session announces none.
create or replace function session_schema() returns integer language plpgsql stable as $$ begin
    return coalesce(nullif(current_setting('relay.schema', true), '')::integer, 0);
end $$;
