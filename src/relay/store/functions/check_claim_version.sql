-- Fail the claim of a process that would mishandle the delivery. The claim rolls back, so it uses no attempt.
--
-- Every release treats this error code as a database outage: it logs the message and tries again later.
create or replace function check_claim_version() returns trigger language plpgsql as $$
declare
    endpoint jsonb := (select to_jsonb(e) from endpoints e where e.id = new.endpoint_id);
    unsupported text;
begin
    -- A retry uses its pinned script even after the endpoint's is removed. The column may not exist yet.
    if (to_jsonb(new) -> 'script_runs' -> -1 ->> 'generation')::integer = new.generation then
        endpoint := endpoint || '{"transformation_enabled": true}';
    end if;
    unsupported := (select min(f.feature) from endpoint_features(endpoint) f where f.schema > session_schema());
    if unsupported is not null then
        raise exception using errcode = 'object_not_in_prerequisite_state', message = format(
            'this version of Relay does not support %s, which endpoint %s uses: upgrade this process',
            unsupported, endpoint ->> 'name');
    end if;
    return null;
end $$;
