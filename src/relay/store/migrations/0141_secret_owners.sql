-- Whose account a vendor's secret belongs to.
-- functions: is_own_source_change, is_restricted_customer, mark_secret_owner, sets_source_scheme, sets_source_secret

select lock_alone(array['sources'::regclass, 'secrets', 'audit']);

alter table sources
    -- From this time, all of the source's secrets are a customer's own. Null if its organization set the current one.
    add column customer_owns_from timestamptz,
    -- Whether the customer chose how the source uses its secret. If it is restricted, this outlasts its own secret.
    add column scheme_by_customer boolean not null default false,
    -- When an organization last replaced its restricted customer's secret, which could have signed any earlier event.
    add column taken_over_at timestamptz,
    -- Whether this deleted source was created again with the same secret.
    add column is_continued boolean not null default false;

-- Set on an endpoint's copy of a source's secret. The vendor may still use it after the source has dropped it.
alter table secrets add column copied_from text, add column is_customers boolean;

create trigger audit_marks_secret_owner after insert on audit
for each row when (new.action like 'source.%') execute function mark_secret_owner();
