-- Record that an endpoint's routing changed, which invalidates every gateway's routing snapshot at commit.
--
-- The last 10,000 changes are kept.
create or replace function bump_rules(p_endpoint uuid) returns void language plpgsql as $$
declare
    bumped bigint;
begin
    update versions v set rules = v.rules + 1 returning v.rules into bumped;
    delete from rule_changes c where c.version = bumped - 10000;
    insert into rule_changes (version, endpoint_id) values (bumped, p_endpoint);
end $$;
