-- Encryption key markers, and the key that each stored secret is encrypted with.
-- Idioms (docs/internals/sql.md): unmerged query.

-- name: lock_key_marks
-- parameters:
-- index:
-- Serialize processes that start at the same time with different keys.
lock table key_marks in share row exclusive mode;

-- name: list_key_marks
-- parameters:
-- index:
select m.sealed as ciphertext, m.key_id, m.retired_at is not null as is_retired from key_marks m order by m.made_at;

-- name: has_key_marks
-- parameters:
-- index:
select exists (select from key_marks);

-- name: has_secrets
-- parameters:
-- index: secrets_pkey
select exists (select from secrets);

-- name: insert_key_mark
-- parameters: ciphertext, key id
-- index:
-- Store a ciphertext made with a key, so that a process can tell whether it has this installation's keys.
insert into key_marks (sealed, key_id) values ($1, $2);

-- name: set_key_mark_id
-- parameters: ciphertext, key id
-- index:
-- Add the fingerprint to a marker that predates fingerprints.
update key_marks set key_id = $2 where sealed = $1;

-- name: retire_key_mark
-- parameters: ciphertext
-- index:
update key_marks set retired_at = now() where sealed = $1;

-- name: hold_key_marks
-- parameters: key ids
-- index:
-- Block the retirement of these keys until the transaction ends. The fixed order prevents deadlocks.
select m.key_id, m.retired_at is not null as is_retired
from key_marks m where m.key_id = any ($1::bytea[]) order by m.sealed for share;

-- name: hold_all_key_marks
-- parameters:
-- index:
-- Wait for transactions that are storing secrets, and block new ones.
select m.sealed as ciphertext, m.key_id from key_marks m where m.retired_at is null order by m.sealed for update;

-- name: delete_secret
-- parameters: id
-- index: secrets_pkey
delete from secrets k where k.id = $1;

-- name: keep_secret
-- parameters: id
-- index: secrets_pkey
-- Like a rejection's key, the secret never ages, so that no release prunes it as unused.
update secrets k set created_at = 'infinity' where k.id = $1;

-- name: mark_applied_secret
-- parameters: id
-- index: secrets_pkey
-- Record that an apply set this signing secret.
update secrets k set applied_fields = '{secret}' where k.id = $1;

-- name: count_secrets_by_key
-- parameters:
-- index:
select s.key_id, count(*) as secrets from secrets s group by s.key_id;

-- name: count_secrets_under_other_keys
-- parameters: key id, excluded ids
-- index:
-- Count the secrets that are not encrypted with the given key.
select count(*) from secrets s where s.key_id is distinct from $1::bytea and s.id <> all ($2::uuid[]);

-- name: secrets_under_other_keys
-- parameters: key_id, after_id, limit
-- index: secrets_pkey
-- List the secrets that are not encrypted with the given key.
select s.id, s.ciphertext, s.key_id from secrets s
where s.id > $after_id and s.key_id is distinct from $key_id::bytea order by s.id limit $limit;

-- name: secrets_without_key_id
-- parameters: after id, limit
-- index: secrets_pkey
select s.id, s.ciphertext from secrets s where s.id > $1 and s.key_id is null order by s.id limit $2;

-- name: replace_ciphertexts
-- parameters: key_id, ids, old_ciphertexts, new_ciphertexts
-- index: secrets_pkey
-- Replace only ciphertexts that are unchanged since they were read. A concurrent writer has re-encrypted the others.
with given as materialized (
    select * from unnest($ids::uuid[], $old_ciphertexts::bytea[], $new_ciphertexts::bytea[]) as g(id, old, new)
), held as materialized (
    select s.id, g.new from secrets s join given g on g.id = s.id
    where s.ciphertext = g.old and s.key_id is distinct from $key_id::bytea
    order by s.id for no key update of s
)
update secrets s set ciphertext = h.new, key_id = $key_id::bytea from held h where s.id = h.id
returning s.id;

-- name: users_of_secrets
-- parameters: ids
-- index:
-- Return the endpoints and sources that use these secrets. A previous secret counts during its overlap, unless
-- its key was retired as lost. It cannot be recovered then, and the current secret signs alone.
with abandoned as materialized (
    select s.id from secrets s join key_marks m on m.key_id = s.key_id
    where s.id = any ($1::uuid[]) and m.retired_at is not null
)
select 'endpoint' as kind, e.id, e.tenant, e.name, false as is_previous, false as is_config
from endpoints e where e.removed_at is null and e.secret_id = any ($1::uuid[])
union all
select 'endpoint', e.id, e.tenant, e.name, true, false
from endpoints e where e.removed_at is null and e.previous_secret_id = any ($1::uuid[]) and e.previous_secret_expires_at > now()
    and e.previous_secret_id not in (select g.id from abandoned g)
union all
select 'endpoint', e.id, e.tenant, e.name, false, true
from endpoints e where e.removed_at is null and (e.config_secret_id = any ($1::uuid[]) or e.id in (
    select t.endpoint_id from transformations t where t.secret_id = any ($1::uuid[]) and t.replaced_at is null
))
union all
select 'source', s.id, s.tenant, source_name(s.name), false, false
from sources s where s.removed_at is null and (s.secret_id = any ($1::uuid[]) or s.id = any ($1::uuid[]))
union all
select 'source', s.id, s.tenant, source_name(s.name), true, false
from sources s where s.removed_at is null and s.previous_secret_id = any ($1::uuid[]) and s.previous_secret_expires_at > now()
    and s.previous_secret_id not in (select g.id from abandoned g)
order by kind, tenant, name, is_previous, is_config;

-- name: secrets_under_unknown_keys
-- parameters: key ids
-- index:
-- Return the secrets whose key is unknown or is not one of the given keys.
select s.id from secrets s where s.key_id is null or s.key_id <> all ($1::bytea[]);

-- name: count_sessions_named
-- parameters: name pattern
-- index:
-- Count the other sessions in this database whose application_name matches the pattern.
select count(*) from pg_stat_activity a
where a.datname = current_database() and a.pid <> pg_backend_pid() and a.application_name like $1;
