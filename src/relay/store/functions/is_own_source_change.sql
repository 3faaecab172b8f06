-- Return whether an audit entry shows that a tenant's own credential created, changed or rotated a source.
--
-- An action that changes no setting, such as a test, is stored as `source.change`, with its real action in `details`.
create or replace function is_own_source_change(a audit) returns boolean language sql immutable as $$
    select a.actor_tenant = a.tenant
       and coalesce(a.details ->> 'operation', a.details ->> 'action', a.action)
           in ('source.create', 'source.change', 'source.rotate')
$$;
