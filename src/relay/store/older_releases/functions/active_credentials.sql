-- Return all active tenants, API keys and sources as one JSON document, from one snapshot. `tenants` omits
-- customers. `parents` has the organization of each customer that owns a key or source.
--
-- Secrets appear only as hashes or ciphertexts. `previous_for` is the number of seconds that a source's previous secret
-- remains valid. Only gateways of 0.3.0 and earlier read this.
--
-- `expiries` has the UTC time at which a key expires, and the seconds until then. Expired keys stay in the document,
-- because an installation without keys allows anonymous access.
--
-- `consumers` has the `consume` keys. They are not in `keys`, because gateways of 0.1.0 cannot parse that scope.
--
-- Remove this when support for upgrades from 0.3.0 ends.
create or replace function active_credentials() returns jsonb language sql stable as $$
    select jsonb_build_object(
        'tenants', (select coalesce(jsonb_agg(t.id), '[]') from tenants t where t.parent is null and t.removed_at is null),
        'organizations', (
            select coalesce(jsonb_agg(t.id), '[]') from tenants t
            where t.parent is null and t.kind = 'organization' and t.removed_at is null
        ),
        'parents', (
            select coalesce(jsonb_object_agg(o.tenant, t.parent), '{}')
            from (select k.tenant from keys k where k.revoked_at is null
                  union select s.tenant from sources s where s.removed_at is null) o
            cross join lateral (select c.parent from tenants c where c.id = o.tenant and c.removed_at is null offset 0) t
            where t.parent is not null
        ),
        'keys', (
            select coalesce(jsonb_agg(jsonb_build_array(
                k.tenant, k.name, k.scopes, s.name, encode(k.secret_sha256, 'hex'))), '[]')
            from keys k left join sources s on s.id = k.source_id
            where k.revoked_at is null and k.endpoint_id is null
        ),
        'consumers', (
            select coalesce(jsonb_agg(jsonb_build_array(
                k.tenant, k.name, k.endpoint_id, encode(k.secret_sha256, 'hex'))), '[]')
            from keys k where k.revoked_at is null and k.endpoint_id is not null
        ),
        'expiries', (
            select coalesce(jsonb_object_agg(encode(k.secret_sha256, 'hex'), jsonb_build_array(
                k.expires_at at time zone 'UTC',
                extract(epoch from k.expires_at - clock_timestamp())::double precision)), '{}')
            from keys k where k.revoked_at is null and k.expires_at is not null
        ),
        'sources', (
            select coalesce(jsonb_agg(jsonb_build_object(
                'tenant', s.tenant, 'name', s.name, 'auth', s.auth, 'subject', s.certificate_subject,
                'keyed', exists (select from keys k where k.source_id = s.id), 'type_from', s.type_from,
                'sha256', encode(s.secret_sha256, 'hex'), 'secret_id', s.secret_id,
                'sealed', encode(c.ciphertext, 'hex'),
                'previous_for', extract(epoch from s.previous_secret_expires_at - clock_timestamp())::double precision,
                'previous_sha256', encode(s.previous_secret_sha256, 'hex'), 'previous_secret_id', s.previous_secret_id,
                'previous_sealed', encode(p.ciphertext, 'hex'))), '[]')
            from sources s
            left join secrets c on c.id = s.secret_id
            left join secrets p on p.id = s.previous_secret_id and s.previous_secret_expires_at > clock_timestamp()
            where s.removed_at is null and s.auth <> '{}'
        )
    )
$$;
