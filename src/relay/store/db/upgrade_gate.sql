-- Turn on one of the features in gated_features.sql that no row shows.

-- name: require_feature
-- parameters: feature
-- index:
select require_release(feature_release($1), $1);

-- name: try_feature
-- parameters: feature
-- index:
-- Return false instead of failing while an older process is connected.
select raise_upgrade_fence(feature_release($1));
