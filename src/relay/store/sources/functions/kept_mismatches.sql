-- Return the requests that a source keeps, unless they have expired or their events have arrived another way.
create or replace function unrecovered_requests(s sources)
returns table (cause text, received_at timestamptz, last_at timestamptz, retried_at timestamptz, expires_at timestamptz,
               has_event_id boolean)
language plpgsql stable as $$
declare
    max_days constant integer := 7;  -- relay.domain.vendors.rejections.MAX_DAYS
    cutoff timestamptz := rejection_cutoff(s.tenant, max_days);
begin
    return query
    select r.cause, r.received_at, l.at, r.retried_at, now() + (l.at - cutoff), r.event_key is not null
    from rejections r cross join lateral (select coalesce(r.repeated_at, r.received_at) as at) l
    where r.source_id = s.id and l.at > cutoff
      and (select true from idempotency_keys k
           where k.tenant = s.tenant and k.source = source_name(s.name) and k.key = r.event_key) is null
      -- If events can share an ID, `event_key` is 'vendor EVENT FINGERPRINT'. The one that arrives first is
      -- stored under 'vendor EVENT' instead. It has that fingerprint, or an empty one if none was recorded.
      and (select true from idempotency_keys k
           where k.tenant = s.tenant and k.source = source_name(s.name)
             and k.key = 'vendor ' || split_part(r.event_key, ' ', 2)
             and encode(k.fingerprint, 'hex') in ('', split_part(r.event_key, ' ', 3))) is null;
end $$;

-- Return a source's kept requests that probably met a wrong or missing secret, or null if they may be strays.
-- The fields are those of relay.domain.notices.rejections.KeptSummary.
create or replace function kept_mismatches(s sources) returns jsonb language plpgsql stable as $$
declare
    is_unproven boolean := last_accepted_at(s) is null;
    kept record;
    is_frequent boolean;
begin
    if not exists (select from rejections r where r.source_id = s.id) then
        return null;
    end if;
    with mismatches as (
        select u.*, u.received_at - lag(u.received_at, 2) over (order by u.received_at) as time_for_three
        from unrecovered_requests(s) u
        where u.cause in ('secret_missing', 'secret_unreadable', 'signature_mismatch', 'url_signature_mismatch')
           -- Unsigned requests count only until the source's first event. The vendor may lack the secret until then.
           or u.cause = 'signature_missing' and is_unproven
    )
    select count(*) as count,
           min(r.received_at) as first_at,
           max(r.received_at) as newest_at,
           max(r.last_at) as last_at,
           min(r.expires_at) as expires_at,
           min(r.time_for_three) as time_for_three,
           -- One signed request is enough in these cases.
           bool_or(r.cause <> 'signature_missing' and (
               is_unproven
               or r.cause in ('secret_missing', 'secret_unreadable')
               -- The secret has changed since the request was tried.
               or coalesce(r.retried_at, r.received_at) < (select k.created_at from secrets k where k.id = s.secret_id)
               -- It came in a run of rejections that was a problem, and has not been retried.
               or r.retried_at is null and r.received_at <= (s.rejected ->> 'problem_until')::timestamptz
           )) as is_no_stray
    into kept
    from mismatches r;

    if kept.count < 3 then
        is_frequent := false;
    elsif kept.time_for_three < interval '1 day' then
        is_frequent := true;
    else
        -- They were over a third of the requests.
        is_frequent := not has_accepted_events(
            s.tenant, source_name(s.name), p_type => null,
            p_since => kept.first_at, p_until => kept.newest_at, p_count => 2 * kept.count);
    end if;
    return case when is_frequent or kept.is_no_stray then jsonb_build_object(
        'count', kept.count,
        'first_at', kept.first_at,
        'last_at', kept.last_at,
        'expires_at', kept.expires_at,
        'is_frequent', is_frequent) end;
end $$;
