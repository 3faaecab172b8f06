-- Creates Relay's role and database when the volume is first initialized. The role owns its database and is not a
-- superuser. It needs pg_monitor to read standby progress for quorum checks.
\getenv password POSTGRES_RELAY_PASSWORD
create role relay login password :'password';
grant pg_monitor to relay;
create database relay owner relay;
revoke all on database relay from public;
