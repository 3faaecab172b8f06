-- Return the sum of two counts of requests, each with `count`, `since` and `until`. Either can be null.
create or replace function add_request_counts(p_old jsonb, p_new jsonb) returns jsonb language sql immutable as $$
    select case when p_old is null or p_new is null then coalesce(p_old, p_new)
                else p_old || jsonb_build_object('count', (p_old -> 'count')::bigint + (p_new -> 'count')::bigint,
                                                 'until', p_new -> 'until') end
$$;

-- Return a source's run of rejected requests, with these added. The run starts again after an accepted request.
--
-- `signed` counts those that no scanner would send. `problem_until` is the last time that they were too many to be
-- strays. It outlasts the run, so that the requests kept until then still count when only a few are left.
create or replace function add_rejected(s sources, p_all jsonb, p_signed jsonb) returns jsonb
language plpgsql stable as $$
declare
    min_rejected constant integer := 3;  -- relay.domain.notices.sources.MIN_REJECTED
    run jsonb := case when (s.rejected ->> 'since')::timestamptz > coalesce(last_accepted_at(s), '-infinity')
                      then s.rejected end;
    signed jsonb := add_request_counts(run -> 'signed', p_signed);
    problem_until jsonb := s.rejected -> 'problem_until';
begin
    if p_signed is not null then
        if (signed -> 'count')::bigint >= min_rejected or (kept_mismatches(s) -> 'is_frequent')::boolean then
            problem_until := signed -> 'until';
        end if;
    end if;
    return add_request_counts(run, p_all)
           || jsonb_strip_nulls(jsonb_build_object('signed', signed, 'problem_until', problem_until));
end $$;

-- Return a source's recent losses, oldest first, with these dropped requests added.
--
-- Each loss has the fields of relay.domain.notices.subjects.Loss. Every gateway writes its own count when the database
-- returns, so counts that arrive close together are one loss. In a full list, the last loss also takes all later counts.
-- `totals` makes a write safe to repeat: see relay.domain.auth.vendor_sources.Dropped.
create or replace function add_loss(p_losses jsonb, p_dropped jsonb) returns jsonb language plpgsql stable as $$
declare
    max_losses constant integer := 50;
    settle_time constant interval := '30 seconds';  -- relay.domain.notices.losses.SETTLE_TIME
    memory_time constant interval := '7 days';  -- relay.domain.notices.changes.MEMORY_TIME
    losses jsonb := to_jsonb(array(
        select l from jsonb_array_elements(p_losses) l where (l ->> 'recorded_at')::timestamptz > now() - memory_time));
    writer text := p_dropped ->> 'writer';
    known_total bigint := (select max((l -> 'totals' -> writer)::bigint) from jsonb_array_elements(losses) l);
    added bigint := least((p_dropped -> 'count')::bigint, (p_dropped -> 'total')::bigint - known_total);
    loss jsonb := jsonb_build_object('count', 0, 'totals', '{}'::jsonb, 'first_recorded_at', now());
begin
    if added <= 0 then
        return losses;
    end if;
    if (losses -> -1 ->> 'recorded_at')::timestamptz > now() - settle_time or jsonb_array_length(losses) >= max_losses then
        loss := losses -> -1;
        losses := losses #- '{-1}';
    end if;
    return losses || (loss || jsonb_build_object(
        'count', (loss -> 'count')::bigint + added,
        'totals', (loss -> 'totals') || jsonb_build_object(writer, p_dropped -> 'total'),
        'since', least((loss ->> 'since')::timestamptz, (p_dropped ->> 'since')::timestamptz),
        'until', greatest((loss ->> 'until')::timestamptz, (p_dropped ->> 'until')::timestamptz),
        'recorded_at', now()));
end $$;

-- Return a source's latest event types, after the given receipt of each of some types.
--
-- Each type has the fields of relay.domain.notices.handlers.SeenType.
create or replace function add_seen_types(p_seen jsonb, p_receipts jsonb) returns jsonb language plpgsql stable as $$
declare
    max_types constant integer := 100;  -- relay.domain.auth.vendor_sources.MAX_SEEN_TYPES
    seen jsonb := coalesce(p_seen, '{}');
    latest record;
    known jsonb;
begin
    for latest in
        select t.type, t.id, time_in_id(t.id::uuid) as at,
               (select r.expected > 0 from receipts r where r.id = t.id::uuid) as is_routed
        from jsonb_each_text(p_receipts) as t (type, id)
    loop
        known := seen -> latest.type;
        continue when latest.is_routed is null or (known ->> 'at')::timestamptz > latest.at;
        seen := seen || jsonb_build_object(latest.type, jsonb_strip_nulls(jsonb_build_object(
            'at', latest.at, 'receipt_id', latest.id,
            'was_routed', latest.is_routed or (known -> 'was_routed')::boolean,
            'unreadable_receipt_id', case when not latest.is_routed then known -> 'unreadable_receipt_id' end,
            'missed_since', case when not latest.is_routed
                                 then coalesce((known ->> 'missed_since')::timestamptz, latest.at) end)));
    end loop;
    return (select jsonb_object_agg(t.key, t.value) from (
        select * from jsonb_each(seen) e order by (e.value ->> 'at')::timestamptz desc limit max_types) t);
end $$;

-- Return a source's latest event types, each with its latest missed event whose body did not parse.
create or replace function add_unreadable(p_seen jsonb, p_receipts jsonb) returns jsonb language sql immutable as $$
    select jsonb_object_agg(t.key, case
        when t.value ? 'missed_since' and p_receipts ? t.key
        then t.value || jsonb_build_object('unreadable_receipt_id', p_receipts -> t.key)
        else t.value end)
    from jsonb_each(p_seen) t
$$;
