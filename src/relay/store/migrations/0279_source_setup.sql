-- Record whether a vendor source has had a handler, and whether its newest secret has verified a request.

select lock_alone(array['sources'::regclass]);

alter table sources add column awaits_handler boolean not null default false, add column unused_secret_id uuid;
