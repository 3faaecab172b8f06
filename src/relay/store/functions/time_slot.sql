-- Return the first five bytes of a version 7 UUID, which identify the 256 ms in which it was generated.
create or replace function time_slot(p_id uuid) returns bytea language sql immutable as $$
    select substr(uuid_send(p_id), 1, 5)
$$;
