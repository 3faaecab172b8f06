-- Count leased deliveries that Relay cannot sign as their vendor toward their endpoints' health. See track_failures.
--
-- Tests do not count. An endpoint that an apply has locked is skipped, as in the release of its leases that follows.
create or replace function track_signing_failures(p_deliveries uuid[], p_tokens uuid[]) returns void language plpgsql as $$
declare
    failed record;
    locked uuid[];
    tracked uuid[];
    events jsonb;
begin
    select array_agg(o.delivery) as deliveries, array_agg(o.token) as tokens, array_agg(d.receipt_id) as receipts,
           array_agg(d.endpoint_id) as endpoints, array_agg('retryable'::text) as classes,
           array_agg('signing_failed'::text) as errors
    into failed
    from unnest(p_deliveries, p_tokens) as o (delivery, token)
    cross join lateral (select * from deliveries d0 where d0.id = o.delivery offset 0) d
    where d.lease_token = o.token and not is_test_receipt(d.receipt_id);

    locked := locked_by_apply(failed.endpoints);
    tracked := array(select s.endpoint_id from endpoint_state s
                     where s.endpoint_id = any (failed.endpoints) and s.endpoint_id <> all (locked)
                     order by s.endpoint_id for no key update);
    events := track_failures(
        p_endpoints => tracked, p_held => p_deliveries, p_held_tokens => p_tokens, o_delivery => failed.deliveries,
        o_token => failed.tokens, o_receipt => failed.receipts, o_endpoint => failed.endpoints, o_class => failed.classes,
        o_error_class => failed.errors);
    if events <> '[]' then
        perform append_operational_events(events);
    end if;
end $$;
