-- Detect backups that vanish, or that a restart switches off. See domain/backups.py.

select lock_alone(array['backup_status'::regclass]);

alter table backup_status
    add column is_off boolean not null default false,
    add column stopped_at timestamptz,
    add column seen_directory text,
    add column seen_files text[] not null default '{}',
    add column seen_on_other_disk boolean not null default false,
    add column missing_since timestamptz;

update backup_status set seen_directory = directory, seen_files = files where scheduled_at is not null;
