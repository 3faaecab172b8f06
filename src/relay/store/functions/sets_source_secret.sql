-- Return whether an audit entry shows that a source was created or got a new secret.
create or replace function sets_source_secret(a audit) returns boolean language sql immutable as $$
    select a.action in ('source.create', 'source.rotate') or a.action = 'source.change' and a.details @> '{"new_secret": true}'
$$;
