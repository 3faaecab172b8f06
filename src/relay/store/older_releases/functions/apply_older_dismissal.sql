-- Trigger: complete a dismissal by 0.12.0, which only updates each of the endpoint's periods. Remove in 0.14.0.
--
-- It also covers the events that passed an endpoint that was turned off. It leaves the backlog that a disabling ended.
-- Idioms (docs/internals/sql.md): batch lookup, hidden filter.
create or replace function apply_older_dismissal() returns trigger language plpgsql as $$
declare
    skipped uuid[];
    receipt_ids uuid[];
begin
    if session_schema() >= release_schema('0.13.0') then
        return new;
    end if;
    if old.skips and (old.turned_off_at is not null or not isempty(old.missing_versions)) then
        new.dismissed_until := least(old.enabled_at, clock_timestamp());
    end if;
    -- The latest period discards the dead letters of all.
    if exists (select from disabled_periods p where p.endpoint_id = old.endpoint_id and p.disabled_at > old.disabled_at) then
        return new;
    end if;
    -- Its gateways insert a skipped event as pending, and a dispatcher may not have ended it yet.
    update deliveries d
    set status = 'dead', dead_at = now(), dead_reason = 'endpoint_disabled', last_error = 'the endpoint is disabled'
    where d.id = any (array(
        select b.id from endpoints e, backlog_before(e.id, 'infinity') b where e.id = old.endpoint_id and skips(e)))
      and d.status::text = 'pending' and d.attempts = 0 and d.generation = 0;
    skipped := array(
        select d.id from deliveries d
        where d.endpoint_id = old.endpoint_id and is_missing(d) and is_skipped(d)
        order by d.id for no key update);
    with discarded as (
        update deliveries d set discarded_at = now() where d.id = any (skipped) returning d.receipt_id
    )
    select array_agg(g.receipt_id) into receipt_ids from discarded g;
    perform from receipts r where r.id = any (receipt_ids) order by r.id for no key update;
    update receipts r
    set discarded = r.discarded + 1, outcome = closing_outcome(r.expected, r.acked, r.discarded + 1, r.redriven),
        closed_at = case when r.acked + r.discarded + 1 >= r.expected then clock_timestamp() end
    where r.id = any (receipt_ids);
    return new;
end $$;
