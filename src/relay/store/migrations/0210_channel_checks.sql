-- Remember which event types lack an organization's default channels. See notices/schema.sql.

create table channel_checks (
    tenant text primary key,
    checked_at timestamptz not null,
    channels jsonb not null,
    missed_types jsonb not null default '[]'
);

create statistics channel_checks_fence on (passes_upgrade_fence()) from channel_checks;
alter statistics channel_checks_fence set statistics 0;
