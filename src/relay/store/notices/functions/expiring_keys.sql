-- Return the teams' keys that were used in the last week and expire in the next. A short-lived key is meant to expire.
create or replace function expiring_keys()
returns table (tenant text, id uuid, name text, since timestamptz, expires_at timestamptz) language sql stable as $$
    select k.tenant, k.id, k.name, k.expires_at - interval '7 days', k.expires_at from keys k
    where k.revoked_at is null and k.expires_at > now() and k.expires_at <= now() + interval '7 days'
      and k.expires_at - k.created_at > interval '14 days' and k.last_used_at > now() - interval '7 days'
      and not is_customer(k.tenant)
$$;
