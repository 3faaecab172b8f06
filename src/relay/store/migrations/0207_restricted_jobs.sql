select lock_alone(array['replays'::regclass, 'recoveries'::regclass, 'dead_letter_jobs'::regclass]);

-- Whether a job uses its customer's quotas. See auth/quotas.py.
alter table replays add column is_restricted boolean not null default false;
alter table recoveries add column is_restricted boolean not null default false;
alter table dead_letter_jobs add column is_restricted boolean not null default false;
