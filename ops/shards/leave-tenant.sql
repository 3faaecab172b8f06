-- Revokes a tenant's keys and removes its sources and endpoints in the old database. Run this after you have copied the
-- tenant and redirected its traffic. Operators can read and erase its history until retention removes it.
--
--   psql "$FROM" --no-psqlrc -q1 -v tenant=acct_acme -v to="$TO" -f ops/shards/leave-tenant.sql
--
-- With `to`, it changes nothing unless that is another database, which has the tenant and all its endpoints.
--
-- It changes nothing if the tenant has pending deliveries, dead letters or rejected requests, because those may have
-- arrived after the copy. Every append reads `versions` first, so locking that table waits for appends in progress,
-- and later ones find their keys revoked.
-- If a long read such as a dump blocks the lock, this fails within seconds. Run it again later.
\set ON_ERROR_STOP on
select set_config('relay.tenant', :'tenant', true) as tenant \gset
do $$ begin
    if not exists (select from tenants t where t.id = current_setting('relay.tenant') and t.removed_at is null) then
        raise exception 'there is no tenant %', current_setting('relay.tenant');
    end if;
end $$;

\if :{?to}
select format(
    'select (extract(epoch from pg_postmaster_start_time()), current_database(), current_schema()) <> (%s, %L, %L)'
    ' and array(select id from endpoints where tenant = t.id and removed_at is null) @> %L'
    ' from tenants t where id = %L and removed_at is null;',
    extract(epoch from pg_postmaster_start_time()), current_database(), current_schema(),
    array(select id from endpoints where tenant = :'tenant' and removed_at is null), :'tenant') as copy_check \gset
\set is_copied `psql --no-psqlrc -At -d :'to' -c :'copy_check'`
select :'is_copied' <> 't' as is_only_copy \gset
\if :is_only_copy
do $$ begin
    raise exception 'found no other shard with % and all its endpoints: check FROM and TO, and copy the tenant first',
        current_setting('relay.tenant');
end $$;
\endif
\endif

do $$ begin perform lock_alone(array['versions'::regclass]); end $$;
update versions set rules = rules + 1, credentials = credentials + 1, schemas = schemas + 1;
do $$ begin
    if exists (select from tenants t where t.removed_at is null and t.kind = 'customer'
               and current_setting('relay.tenant') in (t.id, t.parent)) then
        raise exception '% is a customer or has customers, so it cannot be moved', current_setting('relay.tenant');
    end if;
    if exists (select from deliveries d
               where d.tenant = current_setting('relay.tenant') and d.status in ('pending', 'in_flight')) then
        raise exception '% still has pending deliveries here: wait until they have arrived', current_setting('relay.tenant');
    end if;
    if exists (select from deliveries d
               where d.tenant = current_setting('relay.tenant') and d.status = 'dead' and d.discarded_at is null)
       or exists (select from receipts r where r.tenant = current_setting('relay.tenant') and r.unrouted_at is not null) then
        raise exception '% still has dead letters here: resend or discard them', current_setting('relay.tenant');
    end if;
    -- A rejected request expires after 7 days at most.
    if exists (select from rejections r join sources s on s.id = r.source_id
               where r.tenant = current_setting('relay.tenant') and s.removed_at is null
                 and coalesce(r.repeated_at, r.received_at) > rejection_cutoff(r.tenant, 7)) then
        raise exception '% still has rejected requests here: retry or discard them', current_setting('relay.tenant');
    end if;
end $$;
update keys set revoked_at = now()
where tenant = :'tenant' and revoked_at is null and not 'operator' = any (scopes);
\set keys :ROW_COUNT
update sources set removed_at = now() where tenant = :'tenant' and removed_at is null;
\set sources :ROW_COUNT
update endpoints set removed_at = now(), revision = revision + 1, updated_at = now()
where tenant = :'tenant' and removed_at is null;
\echo :tenant was retired in :DBNAME - keys: :keys, sources: :sources, endpoints: :ROW_COUNT
