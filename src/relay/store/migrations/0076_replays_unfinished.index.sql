create index concurrently replays_unfinished on replays (next_step_at) where status = 'running' or listed is not null;
