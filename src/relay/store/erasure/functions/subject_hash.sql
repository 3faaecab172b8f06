-- Return the keyed hash under which a tenant's subject is stored. `p_digest` is the subject's SHA-256.
create or replace function subject_hash(p_tenant text, p_digest bytea) returns bytea language sql stable as $$
    select sha256(k.key || p_digest || convert_to(p_tenant, 'UTF8')) from subject_key k
$$;
