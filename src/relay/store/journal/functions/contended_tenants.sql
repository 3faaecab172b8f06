-- Return the tenants whose token bucket, or one of whose given idempotency keys, another transaction holds.
--
-- Only an insert can tell that an uncommitted row exists, so this inserts each tenant's rows and rolls them back.
create or replace function contended_tenants(p_tenants text[], p_sources text[], p_keys text[]) returns setof text
language plpgsql set lock_timeout = '1ms' as $$
declare
    wanted record;
begin
    for wanted in
        select w.tenant, array_agg(w.source) as sources, array_agg(w.key) as keys
        from unnest(p_tenants, p_sources, p_keys) as w (tenant, source, key) group by w.tenant
    loop
        begin
            insert into event_buckets values (wanted.tenant, 0, now())
            on conflict (tenant) do update set tokens = 0 where false;
            insert into idempotency_keys
                (tenant, source, key, fingerprint, receipt_id, journal_day, answer_head, answer_tail, expires_at)
            select wanted.tenant, k.source, k.key, '', gen_random_uuid(), current_date, '', '', now()
            from unnest(wanted.sources, wanted.keys) as k (source, key) where k.key is not null
            on conflict (tenant, source, key) do update set fingerprint = '' where false;
            raise sqlstate 'RL000';
        exception
            when lock_not_available then return next wanted.tenant;
            when sqlstate 'RL000' then null;
        end;
    end loop;
end $$;
