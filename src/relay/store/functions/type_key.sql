-- Return the hash under which receipts_type indexes a tenant's events of one type.
create or replace function type_key(p_tenant text, p_type text) returns bigint language sql immutable as $$
    select hashtextextended(p_type, hashtext(p_tenant))
$$;
