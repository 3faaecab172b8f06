-- Insert the events' receipts, and return the ids of those that closed at once.
-- Idioms (docs/internals/sql.md): unmerged query.
create or replace function insert_receipts(p_events new_event[], p_rules bigint) returns uuid[] language plpgsql as $$
declare
    routed integer;
begin
    insert into receipts (id, tenant, journal_day, event_id, type, rules_version, expected)
    select e.receipt, e.tenant, e.day, e.event_id, e.type, p_rules, e.fan_out from unnest(p_events) e where e.fan_out > 0;
    get diagnostics routed = row_count;
    if routed = cardinality(p_events) then
        return '{}';
    end if;
    return insert_unrouted_receipts(p_events, p_rules);
end $$;

-- Insert the receipts of the given events that have no deliveries, and return the ids of those that closed at once.
--
-- The others are dead letters, and count toward the dead-letter inflow signal. An event is not one if its only
-- subscribers are turned off, because an abandoned endpoint would then fill the dead-letter queue for ever.
create or replace function insert_unrouted_receipts(p_events new_event[], p_rules bigint) returns uuid[]
language plpgsql as $$
declare
    closed uuid[];
begin
    with inserted as (
        insert into receipts (id, tenant, journal_day, event_id, type, rules_version, expected, reason, unrouted_at,
                              outcome, closed_at)
        select e.receipt, e.tenant, e.day, e.event_id, e.type, p_rules, 0,
               case when not u.closes then 'no_route'::dead_reason end, case when not u.closes then now() end,
               case when u.closes then 'no_subscribers'::receipt_outcome end, case when u.closes then now() end
        from unnest(p_events) e
        cross join lateral (
            select closes_unrouted(e.tenant, e.fan_out) or has_turned_off_subscriber(e.tenant, e.type, e.source) as closes
            offset 0
        ) u
        where coalesce(e.fan_out, 0) = 0
        returning id, tenant, reason, outcome
    ), counted as (
        insert into dead_letters_noted (tenant, reason) select i.tenant, i.reason from inserted i where i.outcome is null
    )
    select array(select i.id from inserted i where i.outcome is not null) into closed;
    return closed;
end $$;

-- Return whether an event without deliveries closes as `no_subscribers` instead of becoming a dead letter.
--
-- `p_fanout` is 0 if no endpoint subscribes to the event's type. It is null if filters rejected the event, or if a
-- vendor sent it.
create or replace function closes_unrouted(p_tenant text, p_fanout integer) returns boolean language sql stable as $$
    select p_fanout is null or exists (select from tenants t where t.id = p_tenant and t.unrouted = 'close')
$$;
