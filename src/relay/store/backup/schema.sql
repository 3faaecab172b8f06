-- The status of backups, and the record of restores.

-- The last backups and any current problem. relay.domain.backups explains series and claims.
create table backup_status (
    lineage text primary key,  -- Identifies this copy of the data, so a restored database starts a new row.
    series text not null default right(gen_random_uuid()::text, 12),  -- The ID in the names of its daily backups.
    is_embedded boolean not null default false,
    directory text,  -- Where `relay up` writes daily backups.
    scheduled_at timestamptz,  -- The last daily backup.
    manual_at timestamptz,  -- The last backup that a user made.
    error text,
    failing_since timestamptz,
    files text[] not null default '{}',  -- The last 100 files that this installation wrote.
    claimed_at timestamptz,  -- When it last renewed its claim on the series.
    is_off boolean not null default false,  -- Whether daily backups were turned off on purpose.
    stopped_at timestamptz,  -- When a restart lost their directory without turning them off.
    -- The backups that Relay last saw, and since when they have been missing.
    seen_directory text,
    seen_files text[] not null default '{}',
    seen_on_other_disk boolean not null default false,
    missing_since timestamptz
);

-- One row per restore. A restore skips journal positions, because the lost events may have used them.
create table restores (
    resumed_at bigint primary key,  -- The number at which every partition continued.
    heads bigint[] not null check (cardinality(heads) = 16),  -- Partition p skipped from heads[p + 1] on.
    since timestamptz not null,  -- Events from then until `restored_at` may be lost.
    restored_at timestamptz not null
);
