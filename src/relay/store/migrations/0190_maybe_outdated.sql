select lock_alone(array['replays'::regclass, 'dead_letter_jobs'::regclass]);

-- The events that a job did not send, because a `latest_only` endpoint may have a later one.
alter table replays add column maybe_outdated bigint not null default 0;
alter table dead_letter_jobs add column maybe_outdated bigint not null default 0;
