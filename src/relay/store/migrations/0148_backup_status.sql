-- The status of backups. See backup/status.py.

create table backup_status (
    lineage text primary key,
    series text not null default right(gen_random_uuid()::text, 12),
    is_embedded boolean not null default false,
    directory text,
    scheduled_at timestamptz,
    manual_at timestamptz,
    error text,
    failing_since timestamptz
);
