-- Trigger: stop treating a source's secret as unused when an older gateway records a request. That gateway does not
-- say which secret verified it. Remove in 0.15.0.
create or replace function forget_unused_secret() returns trigger language plpgsql as $$ begin
    if session_schema() < release_schema('0.14.0') then
        new.unused_secret_id := null;
    end if;
    return new;
end $$;
