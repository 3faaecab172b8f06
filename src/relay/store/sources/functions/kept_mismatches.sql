-- Return a source's kept requests that probably met a wrong or missing secret, or null if they may be strays.
-- The fields are those of relay.domain.notices.rejections.KeptMismatches.
--
-- Three are a problem if they arrived within a day, or were over a third of the requests. Later successes change neither.
-- One is enough if the secret is unproven, was missing, or has changed since the request was tried.
-- Unsigned requests count only until the source's first event, because the vendor may lack the secret until then.
create or replace function kept_mismatches(s sources) returns jsonb language plpgsql stable as $$
declare
    max_days constant integer := 7;  -- relay.domain.vendors.rejections.MAX_DAYS
    is_unproven boolean := last_accepted_at(s) is null;
begin
    return (
        with kept as (
            select r.cause, r.received_at, r.repeated_at, r.retried_at,
                   r.received_at - lag(r.received_at, 2) over (order by r.received_at) as time_for_three
            from rejections r
            where r.source_id = s.id and coalesce(r.repeated_at, r.received_at) > (select rejection_cutoff(s.tenant, max_days))
              and (r.cause in ('secret_missing', 'secret_unreadable', 'signature_mismatch', 'url_signature_mismatch')
                   or r.cause = 'signature_missing' and is_unproven)
        )
        select jsonb_build_object('count', count(*), 'first_at', min(r.received_at),
                                  'last_at', max(coalesce(r.repeated_at, r.received_at)))
        from kept r
        having min(r.time_for_three) < interval '1 day'
            or bool_or(r.cause <> 'signature_missing' and (
                is_unproven or r.cause in ('secret_missing', 'secret_unreadable')
                or coalesce(r.retried_at, r.received_at) < (select k.created_at from secrets k where k.id = s.secret_id)))
            or case when count(*) >= 3 then not has_accepted_events(
                s.tenant, source_name(s.name), null, min(r.received_at), max(r.received_at), 2 * count(*)) end);
end $$;
