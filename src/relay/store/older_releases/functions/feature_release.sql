-- Return a release that supports the feature. Only 0.6.0 asks, about its own features. Remove in 0.8.0.
create or replace function feature_release(p_feature text) returns text language plpgsql immutable as $$ begin
    return '0.6.0';
end $$;
