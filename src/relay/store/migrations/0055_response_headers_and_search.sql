-- Store response headers with each attempt. The column is null if the response had no headers worth keeping.
select lock_alone(array['delivery_attempts'::regclass, 'tenants'::regclass, 'endpoints'::regclass]);
alter table delivery_attempts add column response_headers text;

-- record_outcomes gains a last parameter with a default, so the previous version's dispatchers can still call it.
drop function if exists record_outcomes(
    uuid[], uuid[], uuid[], timestamptz[], integer[], integer[], text[], text[], double precision[], text[], text[],
    smallint[], text[], text[], real[], real[], real[], real[], real[], text[], uuid[], boolean[], double precision[],
    text[], integer, double precision, double precision
);

-- A search for tenants reads this index instead of the table. The condition on `name` is always true. It keeps other
-- statements from choosing the index.
create index tenants_search on tenants (id) include (name, uid, parent, kind) where removed_at is null and name <> '';

-- Lists of paused or disabled endpoints across tenants use this index. The condition on `tenant` is always true too.
create index endpoints_stopped on endpoints (status, id) where status <> 'active' and removed_at is null and tenant <> '';
