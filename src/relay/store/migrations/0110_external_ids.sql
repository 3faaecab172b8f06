-- Give each tenant a random seed for its external ID. Existing tenants share one, which avoids rewriting the table.
select lock_alone(array['tenants'::regclass]);

do $$ begin
    execute format('alter table tenants add column external_id_seed uuid not null default %L', gen_random_uuid());
end $$;
alter table tenants alter column external_id_seed set default gen_random_uuid();
