-- Give a longer life to some of the idempotency keys that this transaction appended. `p_seconds` parallels `p_keys`.
--
-- append_events_v2 gives all keys of a batch the same expiry, but a vendor's keys last longer than others. A replayed
-- key belongs to another receipt, and keeps its expiry.
--
-- Remove this when support for upgrades from 0.4.0 ends.
create or replace function extend_keys(p_keys new_key[], p_seconds double precision[]) returns boolean
language plpgsql as $$
begin
    for n in 1 .. cardinality(p_keys) loop
        continue when p_seconds[n] is null;
        update idempotency_keys i set expires_at = now() + p_seconds[n] * interval '1 second'
        where i.tenant = p_keys[n].tenant and i.source = p_keys[n].source and i.key = p_keys[n].key
          and i.receipt_id = p_keys[n].receipt;
    end loop;
    return true;
end $$;
