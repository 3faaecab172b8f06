-- The tenant's pull endpoint. There is no row if the credentials have changed since the given version.
-- Idioms (docs/internals/sql.md): hidden filter.
select e.status, e.source, e.send_envelope, e.ordering <> 'none' as is_ordered, e.retry from endpoints e
where e.id = $endpoint
  and e.tenant is not distinct from $tenant::text
  and e.removed_at is null
  and is_pulled(e.transport)
  and ($credentials_version::bigint is null or $credentials_version = (select v.credentials from versions v))
