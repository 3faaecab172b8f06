-- Return the 1-based positions of the customers that were deleted, or that no longer have the given uid. A null uid is
-- not checked.
--
-- The shared lock keeps deletions from committing until the caller's transaction ends. See wait_for_appends.sql.
create or replace function changed_customers(p_ids text[], p_uids text[]) returns setof bigint language plpgsql as $$
begin
    perform pg_advisory_xact_lock_shared(hashtext('customer_appends'));
    return query
        select c.position from unnest(p_ids, p_uids) with ordinality as c (id, uid, position)
        left join lateral (select t0.id, t0.uid, t0.removed_at from tenants t0 where t0.id = c.id offset 0) t on true
        where t.id is null or t.removed_at is not null or c.uid is distinct from t.uid and c.uid is not null;
end $$;
