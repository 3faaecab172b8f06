-- Treat a source's new secret as used once a 0.13.0 gateway has handled one of its requests.
-- functions: forget_unused_secret, session_schema
select lock_alone(array['sources'::regclass]);

create trigger sources_older_activity before update of last_event on sources
    for each row when (new.unused_secret_id is not null) execute function forget_unused_secret();
