-- The files that an installation wrote, and its claim on their series. See domain/backups.py.

select lock_alone(array['backup_status'::regclass]);

alter table backup_status
    add column files text[] not null default '{}',
    add column claimed_at timestamptz;
