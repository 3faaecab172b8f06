-- The tenants that have email addresses for notices.
create index concurrently tenants_emailed on tenants (id) where notification_emails <> '{}';
