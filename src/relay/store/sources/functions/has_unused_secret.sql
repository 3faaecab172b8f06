-- Return whether a vendor source is in a rotation whose new secret has not verified a request. Another rotation then
-- replaces only that secret.
--
-- The exception is a rotation from an organization's secret to its customer's. A second one makes the customer the
-- owner of both secrets (see mark_secret_owner), so it must drop the organization's.
create or replace function has_unused_secret(
    p_secret_id uuid, p_unused_secret_id uuid, p_previous_expires_at timestamptz, p_customer_owns_from timestamptz
) returns boolean language sql stable as $$
    select (p_secret_id = p_unused_secret_id and p_previous_expires_at > now()) is true
       and (p_customer_owns_from > now()) is not true
$$;
