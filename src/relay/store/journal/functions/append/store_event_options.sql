-- Store the subjects and payload retentions of events whose receipts exist.
create or replace function store_event_options(p_events new_event[], p_options event_options[]) returns void
language plpgsql as $$
declare
    has_subjects boolean;
    has_retentions boolean;
    retentions integer[];  -- By ordinal.
begin
    select count(o.subject_digest) > 0, count(o.retention_seconds) > 0, array_agg(o.retention_seconds)
    into has_subjects, has_retentions, retentions from unnest(p_options) o;
    if has_subjects then
        insert into event_subjects (receipt_id, tenant, subject_hash)
        select e.receipt, e.tenant, subject_hash(e.tenant, p_options[e.ordinal].subject_digest)
        from unnest(p_events) e where p_options[e.ordinal].subject_digest is not null;
    end if;
    if has_retentions then
        perform set_message_retention(p_events, retentions);
    end if;
end $$;
