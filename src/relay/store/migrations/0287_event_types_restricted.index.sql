create index concurrently event_types_restricted on event_types (tenant, type)
    where channels is not null or feature_flags <> '{}';
