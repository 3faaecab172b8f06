-- Return whether this session predates any feature in endpoint_features. Other sessions' claims need no check.
--
-- The number is the highest schema in that function, which a test verifies.
create or replace function is_outdated_session() returns boolean language plpgsql stable as $$
begin
    return session_schema() < 112;
end $$;
