-- Apply the upgrade gate to each feature that an insert or update turns on.
create or replace function check_endpoint_features() returns trigger language plpgsql as $$
declare
    old_row jsonb := to_jsonb(old);
    new_row jsonb := to_jsonb(new);
begin
    perform require_upgraded_processes(f.schema, string_agg(f.feature, ' or '))
    from endpoint_features(new_row) f
    where f.feature not in (select o.feature from endpoint_features(old_row) o)
    group by f.schema;
    return null;
end $$;
