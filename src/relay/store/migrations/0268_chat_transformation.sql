-- Store an organization's script for its customers' chats.

select lock_alone(array['tenants'::regclass]);

alter table tenants add column chat_transformation text;
