-- append_events gains `p_quorum`, so that it calls no WAL function unless a quorum is configured.
drop function if exists append_events(
    bigint, bigint, bigint, double precision, uuid[], date[], smallint[], text[], text[], text[], text[], text[],
    timestamptz[], text[], bytea[], bytea[], text[], smallint[], integer[], integer[], integer[], text[], bytea[],
    bytea[], bytea[], integer[], uuid[], uuid[], uuid[]
);
