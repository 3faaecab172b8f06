-- Trigger: reject UPDATE, DELETE and TRUNCATE on the audit log.
create or replace function refuse_rewriting() returns trigger language plpgsql as $$
begin
    raise exception 'the audit is appended to, and never changed';
end
$$;
