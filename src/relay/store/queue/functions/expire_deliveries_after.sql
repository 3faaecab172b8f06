-- Dead-letter up to `p_batch` pending deliveries that are older than their endpoint's `max_age_seconds`, or whose
-- endpoint is disabled with `skip`. Return the counts by endpoint and reason. Locked deliveries are left for the next
-- call. Only endpoints with an ID above `p_after` are visited, in order.
--
-- A delivery's age counts from its event, whose time is in its id, except in the cases noted below. A scheduled
-- delivery is left alone until its planned wait ends, and its age never counts from before then.
--
-- The search alternates between the endpoints that expire deliveries and those that have a backlog, so its cost
-- depends on the smaller set.
-- Idioms (docs/internals/sql.md): hidden filter.
create or replace function expire_deliveries_after(p_batch integer, p_after uuid)
returns table (endpoint_id uuid, consumer text, is_customer boolean, reason text, deliveries integer)
language plpgsql as $$
#variable_conflict use_column
declare
    endpoint record;
    next_id uuid := p_after;
    done_id uuid := next_id;
    past_wait uuid[] := endpoints_past_wait(now());
    remaining integer := p_batch;
    cutoff timestamptz;
    is_stalled boolean;
    expired uuid[];
    events jsonb := '[]';
begin
    while remaining > 0 loop
        select e.id, e.name, e.tenant, e.max_age_seconds, e.status = 'disabled' and e.when_disabled = 'skip' as skips
        into endpoint from endpoints e
        where e.id >= next_id and e.id <> done_id and e.removed_at is null
          and (e.max_age_seconds is not null or e.status = 'disabled' and e.when_disabled = 'skip')
        order by e.id limit 1;
        exit when not found;
        next_id := endpoint.id;
        done_id := endpoint.id;
        if not exists (select from oldest_backlog(endpoint.id, 1)) then
            select n.endpoint_id into next_id from next_backlog(endpoint.id, past_wait) n;
            exit when not found;
            continue;
        end if;

        if endpoint.skips then
            reason := 'endpoint_disabled';
            expired := array(
                select l.id from backlog_before(endpoint.id, 'infinity') o cross join lateral (
                    select d.id from deliveries d where d.id = o.id and d.status::text = 'pending'
                    for no key update skip locked
                ) l limit remaining);
        else
            reason := 'too_old';
            cutoff := safe_cutoff(now() - endpoint.max_age_seconds * interval '1 second');
            select (e.status <> 'active' and e.updated_at < cutoff)
                   or receiver_failing_since(s) < cutoff
                   or (is_pulled(e.transport) and is_last_response_stale(s, cutoff))
            into is_stalled from endpoints e cross join lateral state_of(e.id) s where e.id = endpoint.id;
            expired := array(
                select l.id from backlog_before(endpoint.id, cutoff) o cross join lateral (
                    select d.id from deliveries d
                    where d.id = o.id and d.status::text = 'pending'
                      -- After a re-drive, the age counts from the re-drive.
                      and (d.redriven_at is null or d.redriven_at < cutoff)
                      -- If it was queued later than its event, the age counts from its first attempt, or from its due
                      -- time until then.
                      and (d.redriven_at is not null or d.owed_by is null
                           or coalesce(d.generation_started_at, d.due_at) < cutoff)
                      -- A replayed delivery yields to live events, so its age counts from its first attempt. It expires
                      -- without one only if its endpoint has been stalled for the maximum age.
                      and (d.is_replayed is not true or coalesce(d.generation_started_at < cutoff, is_stalled))
                    for no key update skip locked
                ) l limit remaining);
            events := events || to_jsonb(array(
                select exhausted_event(endpoint.id, x.id, 'too_old') from unnest(expired) as x (id)));
        end if;
        continue when expired = '{}';

        update deliveries d
        set status = 'dead', dead_at = now(), dead_reason = reason::dead_reason,
            last_error = case when endpoint.skips then 'the endpoint is disabled'
                              else format('not delivered within %s s', endpoint.max_age_seconds) end
                         || coalesce('; last error: ' || case when d.generation_attempts > 0 then d.last_error end, '')
        where d.id = any (expired);
        endpoint_id := endpoint.id;
        consumer := endpoint.name;
        is_customer := is_customer(endpoint.tenant);
        -- A test has been discarded by now, so it is no dead letter. A skipped event is never reported.
        deliveries := (select count(*) filter (where d.discarded_at is null and not is_skipped(d))
                       from deliveries d where d.id = any (expired));
        remaining := remaining - cardinality(expired);
        continue when deliveries = 0;
        return next;
    end loop;
    if events <> '[]' then
        perform append_operational_events(events);
    end if;
end $$;
