-- Return the payload of an operational event in Svix's format, or null if there is nothing to report.
--
-- `p_type` is the result of svix_event_type for `p_event`. A delivery is reported only if it has an attempt and had never
-- succeeded before that attempt.
create or replace function svix_event_payload(p_type text, p_event jsonb) returns jsonb language plpgsql stable as $$
declare
    name text := replace(p_type, 'relay.svix.', '');
    e endpoints;
    t tenants;
    d deliveries;
    a all_attempts;
    data jsonb;
begin
    select e0.* into e from endpoints e0 where e0.id = (p_event ->> 'endpoint_id')::uuid;
    select t0.* into t from tenants t0 where t0.id = e.tenant;
    data := jsonb_build_object(
        'appId', coalesce(t.svix_id, encode_svix_id('app_', substring(t.id from '^acct_([0-9a-f]{32})$')), t.id),
        'appUid', t.uid, 'endpointId', coalesce(e.svix_id, encode_svix_id('ep_', e.id::text)));
    if name like 'endpoint.%' then
        data := data || jsonb_build_object('endpointUid', e.uid);
        if name = 'endpoint.disabled' then
            data := data || jsonb_build_object('failSince', coalesce(p_event ->> 'failing_since', api_timestamp(now())));
        end if;
        return jsonb_build_object('type', name, 'data', data);
    end if;

    select d0.* into d from deliveries d0 where d0.id = (p_event ->> 'delivery_id')::uuid;
    a.at := (p_event ->> 'attempt_at')::timestamptz;
    a.status_code := (p_event ->> 'status_code')::smallint;
    if a.at is null then
        select a0.* into a from all_attempts a0
        where a0.delivery_id = d.id
          and is_svix_attempt(a0.delivery_id, a0.at, a0.generation, a0.outcome_class, a0.status_code, a0.error_class)
        order by a0.at desc limit 1;
    end if;
    if a.at is null or name <> 'message.attempt.exhausted' and succeeded_before(d, a.at) then
        return null;
    end if;
    return jsonb_build_object('type', name, 'data', data || jsonb_build_object(
        'msgId', encode_svix_id('msg_', d.receipt_id::text),
        'msgEventId', (select nullif(r.event_id, 'evt_' || replace(r.id::text, '-', ''))
                       from receipts r where r.id = d.receipt_id),
        'lastAttempt', jsonb_build_object(
            'id', encode_svix_id('atmpt_', attempt_id(d.id, a.at)::text),
            'responseStatusCode', coalesce(a.status_code, 0), 'timestamp', api_timestamp(a.at))));
end $$;

-- Return whether a delivery had a successful attempt before `p_at`, which is in its current generation.
--
-- A full disk may have omitted that attempt. A generation that no user started follows a missed ack, and so a success.
create or replace function succeeded_before(d deliveries, p_at timestamptz) returns boolean language plpgsql stable as $$
begin
    return exists (select from all_attempts a where a.delivery_id = d.id and a.outcome_class = 'success' and a.at < p_at)
        or d.has_omitted_history is true and d.generation > 0 and not exists (
            select from past_generations g where g.delivery_id = d.id and g.generation = d.generation - 1 and g.on_demand);
end $$;
