-- Return the first release that supports one of gated_features. Fail if the feature is not listed.
create or replace function feature_release(p_feature text) returns text language plpgsql immutable as $$
declare
    first_release text;
begin
    select f.release into strict first_release from gated_features(null, null) f where f.feature = p_feature;
    return first_release;
end $$;
