-- Prints a script that copies a tenant to another database with the same schema version. It copies the tenant's
-- endpoints and their state, encrypted secrets, sources, keys, schemas and event catalog, but not its events or receipts.
--
--   psql "$FROM" --no-psqlrc -qAt -v tenant=acct_acme -f ops/shards/copy-tenant.sql | psql "$TO" --no-psqlrc -q
--
-- On success it prints "acct_acme was copied". If the tenant has pending deliveries, a name is already taken or an
-- encryption key is unknown to the target, it fails with an error and changes nothing. The script has its own `begin`
-- and ends with `commit`, so a broken pipe also changes nothing. Do not pass `-1` to the second psql, because that
-- would commit a truncated script. The script detects this and fails.
\set ON_ERROR_STOP on
begin isolation level repeatable read read only;
select set_config('relay.tenant', :'tenant', true) as tenant \gset
do $$ begin
    if not exists (select from tenants t where t.id = current_setting('relay.tenant') and t.removed_at is null) then
        raise exception 'there is no tenant %', current_setting('relay.tenant');
    end if;
    if exists (select from tenants t where t.removed_at is null and t.kind = 'customer'
               and current_setting('relay.tenant') in (t.id, t.parent)) then
        raise exception '% is a customer or has customers, so it cannot be moved', current_setting('relay.tenant');
    end if;
    if exists (select from deliveries d
               where d.tenant = current_setting('relay.tenant') and d.status in ('pending', 'in_flight')) then
        raise exception '% is still owed deliveries here: wait until they have arrived, or discard them',
            current_setting('relay.tenant');
    end if;
end $$;

\echo '\\set ON_ERROR_STOP on'
-- DISCARD ALL fails inside a transaction, which detects psql -1.
\echo 'discard all;'
\echo 'begin;'
select format('do $check$ begin if (select max(number) from schema_migrations) <> %s then
    raise exception ''the two databases have different versions: migrate both''; end if; end $check$;', max(m.number))
from schema_migrations m;
select 'update versions set rules = rules + 1, credentials = credentials + 1, schemas = schemas + 1;';

\echo 'copy tenants from stdin;'
copy (select * from tenants where id = :'tenant') to stdout;
\echo '\\.'
\echo 'copy secrets from stdin;'
copy (
    select * from secrets where id in (
        select unnest(array[secret_id, previous_secret_id, config_secret_id]) from endpoints
        where tenant = :'tenant' and removed_at is null
        union all
        select unnest(array[secret_id, previous_secret_id]) from sources where tenant = :'tenant' and removed_at is null
    )
) to stdout;
\echo '\\.'
\echo 'copy endpoints from stdin;'
copy (select * from endpoints where tenant = :'tenant' and removed_at is null) to stdout;
\echo '\\.'
\echo 'copy endpoint_state (endpoint_id, breaker, failures, trips, opened_at, cooldown_until, tokens, tokens_at, held_until, held_reason, answered_at) from stdin;'
copy (
    -- Reset half-open breakers so that the target probes again. Claim state applies only to this database.
    select s.endpoint_id, case when s.breaker = 'half_open' then 'open' else s.breaker end, s.failures, s.trips, s.opened_at,
           s.cooldown_until, s.tokens, s.tokens_at, s.held_until, s.held_reason, s.answered_at
    from endpoint_state s join endpoints e on e.id = s.endpoint_id
    where e.tenant = :'tenant' and e.removed_at is null
) to stdout;
\echo '\\.'
\echo 'copy email_recipients from stdin;'
copy (select * from email_recipients where tenant = :'tenant') to stdout;
\echo '\\.'
\echo 'copy sources from stdin;'
copy (select * from sources where tenant = :'tenant' and removed_at is null) to stdout;
\echo '\\.'
\echo 'copy keys from stdin;'
copy (
    -- Skip operator keys, so that access to one shard does not grant access to another.
    select * from keys where tenant = :'tenant' and revoked_at is null and not 'operator' = any (scopes)
) to stdout;
\echo '\\.'
\echo 'copy schemas from stdin;'
copy (select * from schemas where tenant = :'tenant') to stdout;
\echo '\\.'
\echo 'copy event_types from stdin;'
copy (select * from event_types where tenant = :'tenant') to stdout;
\echo '\\.'

-- A deferred trigger opens a period for each disabled endpoint. Mark those that a user also wants to stay disabled.
\echo 'set constraints endpoints_copied_disabled immediate;'
select format('update disabled_periods set is_confirmed = true, rules_versions = ''empty'' where endpoint_id = %L;', e.id)
from endpoints e join disabled_periods p on p.endpoint_id = e.id
where e.tenant = :'tenant' and e.removed_at is null and p.enabled_at is null and p.is_confirmed;

select 'do $check$ begin if exists (select from secrets s where not exists (
    select from key_marks m where m.key_id = s.key_id and m.retired_at is null)) then
    raise exception ''a secret is encrypted with a key that this database does not know: give its processes the same RELAY_SECRET_KEYS'';
end if; end $check$;';
select format('commit; \echo %s was copied', :'tenant');
commit;
