-- Return the tenant's identifier in the trust policy of a cloud role. Never change the result: users have copied it.
--
-- It depends only on the tenant's row, so it survives key rotation, a restore and a move. A new tenant that reuses a
-- deleted tenant's id has another seed, and therefore cannot use that tenant's roles.
create or replace function external_id(p_tenant tenants) returns text language sql stable as $$
    select left(encode(sha256(uuid_send(p_tenant.external_id_seed) || convert_to(p_tenant.id, 'UTF8')), 'hex'), 32)
$$;
