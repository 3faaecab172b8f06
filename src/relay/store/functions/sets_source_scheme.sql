-- Return whether an audit entry shows a choice of how a source uses its secret. See SCHEME_OPTIONS.
create or replace function sets_source_scheme(a audit) returns boolean language sql immutable as $$
    select a.action = 'source.create' or a.changes @> '[{"field": "hmac"}]' or a.changes @> '[{"field": "secret_header"}]'
$$;
