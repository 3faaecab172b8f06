-- Return whether a recipient's memory has a problem that has yet to end or to be confirmed, or a notice on its way.
--
-- A row from 0.4.0 has only `reported` and `reported_dead_letters`, and needs no check for the latter's end.
create or replace function has_open_problems(r email_recipients) returns boolean language sql immutable as $$
    select r.reported <> '{}' or r.widespread_since is not null
           or r.memory @? '$.*.* ? (@.ended_at == null || @.unconfirmed != null)' or r.memory @? '$.suspected.*'
$$;
