-- advance_batch is lanternist.advance for many changes, at about half the cost: it takes columns in place of JSON, and
-- writes each table with one statement. It returns the streams that it skipped. Arrays of one group have the same length,
-- and '' stands for null. An array named *_of has positions in streams.
--
-- It differs from lanternist.advance in that a stream must occur once, every event needs an ID and has type version 1, and
-- an event or a pending row that exists already is an error.
CREATE OR REPLACE FUNCTION lanternist.advance_batch(
  -- One element for each change. The expected version -1 accepts any stream that exists. totals counts its events.
  streams text[], expected bigint[], totals integer[], ended boolean[],
  -- Rows of lanternist.instances.
  instance_of integer[], states text[], statuses text[], deadlines timestamptz[], definitions text[],
  -- Events. Those of a change are numbered from 1.
  event_of integer[], numbers integer[], ids uuid[], types text[], payloads text[], metadatas text[], correlations text[], causations text[],
  -- Pending rows to delete.
  drop_of integer[], dropped text[],
  -- Pending rows to insert.
  set_of integer[], names text[], kinds text[], targets text[], dues timestamptz[], contents text[]
) RETURNS SETOF text
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET plan_cache_mode = force_generic_plan AS $$
DECLARE
  place  jsonb    := (SELECT jsonb_object_agg(streams[n], n) FROM generate_subscripts(streams, 1) n);
  was    bigint[] := array_fill(-1, ARRAY[cardinality(streams)]); -- the versions before the changes; -1 if skipped
  starts boolean  := 0 = ANY (expected);
  one    record;
  gone   text[];
BEGIN
  IF current_setting('synchronous_commit') = 'off' THEN
    PERFORM set_config('synchronous_commit', 'local', true);
  END IF;
  -- Streams are locked in the order of their names: by this INSERT if some may be new, otherwise by the index scan of the
  -- UPDATE. The statements have no joins, whose plans would depend on the size that the tables had when they were cached.
  IF starts THEN
    INSERT INTO lanternist.streams AS s SELECT n COLLATE "C", 0 FROM unnest(streams) n ORDER BY 1
      ON CONFLICT (stream) DO UPDATE SET version = s.version WHERE false;
  END IF;
  FOR one IN UPDATE lanternist.streams s SET version = s.version + totals[(place -> s.stream)::integer]
              WHERE s.stream = ANY (streams) AND expected[(place -> s.stream)::integer] IN (s.version, CASE WHEN s.version > 0 THEN -1 END)
          RETURNING (place -> s.stream)::integer AS n, s.version LOOP
    was[one.n] := one.version - totals[one.n];
  END LOOP;
  IF starts THEN -- early events create no stream
    DELETE FROM lanternist.streams s WHERE s.version = 0 AND s.stream = ANY (ARRAY(
      SELECT streams[n] FROM generate_subscripts(streams, 1) n WHERE was[n] < 0 OR was[n] + totals[n] = 0));
  END IF;

  INSERT INTO lanternist.events (stream, version, event_id, type, data, metadata, correlation_id, causation_id)
    SELECT streams[event_of[n]], was[event_of[n]] + numbers[n], ids[n], types[n], nullif(payloads[n], '')::jsonb,
           nullif(metadatas[n], '')::jsonb, nullif(correlations[n], ''), nullif(causations[n], '')
      FROM generate_subscripts(event_of, 1) n WHERE was[event_of[n]] >= 0;
  IF drop_of <> '{}' THEN -- IS TRUE turns the join into a lookup in a hash table
    DELETE FROM lanternist.pending p WHERE p.stream = ANY (streams) AND ((p.stream, p.name) IN (
      SELECT streams[drop_of[n]], dropped[n] FROM generate_subscripts(drop_of, 1) n WHERE was[drop_of[n]] >= 0)) IS TRUE;
  END IF;
  IF set_of <> '{}' THEN
    INSERT INTO lanternist.pending (stream, name, kind, target, due, content)
      SELECT streams[set_of[n]], names[n], kinds[n], targets[n], coalesce(dues[n], clock_timestamp()), nullif(contents[n], '')::jsonb
        FROM generate_subscripts(set_of, 1) n WHERE was[set_of[n]] >= 0;
  END IF;
  IF instance_of <> '{}' THEN
    INSERT INTO lanternist.instances
      SELECT streams[instance_of[n]], states[n], statuses[n], deadlines[n], definitions[n]
        FROM generate_subscripts(instance_of, 1) n WHERE was[instance_of[n]] >= 0
      ON CONFLICT (stream) DO UPDATE
        SET state = excluded.state, status = excluded.status, due = excluded.due, definition = excluded.definition;
  END IF;
  IF true = ANY (ended) THEN
    gone := ARRAY(SELECT streams[n] FROM generate_subscripts(streams, 1) n WHERE ended[n] AND was[n] >= 0);
    DELETE FROM lanternist.instances i WHERE i.stream = ANY (gone);
    DELETE FROM lanternist.pending p WHERE p.stream = ANY (gone);
    DELETE FROM lanternist.locks l WHERE l.owner = ANY (gone);
  END IF;
  IF 'lock' = ANY (kinds) THEN
    FOR one IN SELECT streams[set_of[n]] COLLATE "C" AS stream FROM generate_subscripts(set_of, 1) n
                WHERE kinds[n] = 'lock' AND was[set_of[n]] >= 0 AND NOT ended[set_of[n]] ORDER BY 1 LOOP
      PERFORM lanternist.take_locks(one.stream);
    END LOOP;
  END IF;
  RETURN QUERY SELECT streams[n] FROM generate_subscripts(streams, 1) n WHERE was[n] < 0;
END $$;

REVOKE ALL ON FUNCTION lanternist.advance_batch FROM PUBLIC;
