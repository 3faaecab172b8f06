-- Store the subjects, payload retentions and delivery times of events whose receipts exist.
create or replace function store_event_options(p_events new_event[], p_options event_options[]) returns void
language plpgsql as $$
declare
    has_subjects boolean;
    has_retentions boolean;
    retentions integer[];  -- By ordinal.
    event record;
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
    if has_future_times(p_options) then
        for event in select e.receipt, o.deliver_at from unnest(p_events) e
                     join unnest(p_options) with ordinality o on o.ordinality = e.ordinal where o.deliver_at > now()
        loop
            update receipts r set deliver_at = event.deliver_at where r.id = event.receipt;
        end loop;
    end if;
end $$;

-- Return whether any event of a batch has a `deliver_at` that has not passed.
create or replace function has_future_times(p_options event_options[]) returns boolean language plpgsql stable as $$
begin
    if p_options is null then  -- The usual case needs no query.
        return false;
    end if;
    return exists (select from unnest(p_options) o where o.deliver_at > now());
end $$;
