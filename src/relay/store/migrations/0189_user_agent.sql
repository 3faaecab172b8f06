select lock_alone(array['endpoints'::regclass]);

alter table endpoints add column user_agent text;
