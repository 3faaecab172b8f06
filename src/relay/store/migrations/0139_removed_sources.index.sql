-- A handler finishes its deliveries with the secret of its deleted source.
create index concurrently sources_removed on sources (tenant, name) where removed_at is not null;
