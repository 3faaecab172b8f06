-- Return whether a tenant has an event or a kept request with a subject.
create or replace function has_subject(p_tenant text, p_subject_digest bytea) returns boolean language plpgsql stable as $$
declare
    hash constant event_subjects.subject_hash%type := subject_hash(p_tenant, p_subject_digest);
begin
    return exists (select from event_subjects s where s.subject_hash = hash)
        or exists (select from rejections r where r.subject_hash = hash);
end $$;
