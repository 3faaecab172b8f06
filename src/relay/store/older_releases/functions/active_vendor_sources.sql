-- Return the vendor sources as JSON. They are not in `active_credentials`, which gateways of 0.2.0 read too.
--
-- `previous_for` is the number of seconds that the previous secret remains valid. Only gateways of 0.3.0 read this.
--
-- Remove this when support for upgrades from 0.3.0 ends.
create or replace function active_vendor_sources() returns jsonb language sql stable as $$
    select coalesce(jsonb_agg(jsonb_build_object(
        'id', s.id, 'tenant', s.tenant, 'name', s.name, 'provider', s.provider, 'options', s.options,
        'verify_token', s.verify_token, 'secret_id', s.secret_id,
        'url_sha256', encode(coalesce(s.secret_sha256, sha256(convert_to(s.url_token, 'UTF8'))), 'hex'),
        'ciphertext', encode(c.ciphertext, 'hex'),
        'previous_for', extract(epoch from s.previous_secret_expires_at - clock_timestamp())::double precision,
        'previous_url_sha256', encode(s.previous_secret_sha256, 'hex'),
        'previous_ciphertext', encode(p.ciphertext, 'hex'))), '[]')
    from sources s
    left join secrets c on c.id = s.secret_id
    left join secrets p on p.id = s.previous_secret_id and s.previous_secret_expires_at > clock_timestamp()
    where s.removed_at is null and s.provider is not null
$$;
