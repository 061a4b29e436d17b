-- The event store keeps the context of its events. Each function replaces that of an earlier migration, which describes it.

-- context also sets lanternist.context until the transaction ends. Several calls merge as in Go's event.MergeContext.
CREATE OR REPLACE FUNCTION lanternist.context(context jsonb) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  earlier jsonb := nullif(current_setting('lanternist.context', true), '');
  merged  jsonb := earlier || context;
BEGIN
  IF jsonb_typeof(context) IS DISTINCT FROM 'object' THEN
    RAISE EXCEPTION 'lanternist.context wants a JSON object, not %', coalesce(jsonb_typeof(context), 'null')
      USING ERRCODE = 'invalid_parameter_value';
  END IF;
  PERFORM pg_logical_emit_message(true, 'lanternist.context', context::text);
  IF jsonb_typeof(earlier -> 'metadata') = 'object' AND jsonb_typeof(context -> 'metadata') IN ('object', 'null') THEN
    merged := jsonb_set(merged, '{metadata}', (earlier -> 'metadata') || coalesce(nullif(context -> 'metadata', 'null'), '{}'));
  END IF;
  IF octet_length(context::text) <= 16384 THEN
    PERFORM set_config('lanternist.context', CASE WHEN octet_length(merged::text) <= 16384 THEN merged ELSE context END::text, true);
  END IF;
END $$;

-- append also stores the transaction's context, as far as an event lacks its members. The traceparent becomes a member of
-- the metadata. A repetition may have another context, so only the ids and members of metadata that it gives are compared.
CREATE OR REPLACE FUNCTION lanternist.append(stream text, expected_version bigint, events jsonb)
RETURNS TABLE (version bigint, event_id uuid, "position" bigint, recorded_at timestamptz)
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
#variable_conflict use_column
DECLARE
  anything boolean := coalesce(append.expected_version, -1) = -1;
  total    bigint;  -- events given
  newest   bigint;  -- version of the stream after them; null when its version is not the expected one
  stored   bigint;
  same     bigint;
  runs     bigint;
  unknown  jsonb;
  known    CONSTANT text[] := '{type,event_id,type_version,data,metadata,correlation_id,causation_id}';
  shared   jsonb := nullif(current_setting('lanternist.context', true), ''); -- the context, and then only its metadata
  ids      jsonb;   -- of the context
  member   text;
BEGIN
  IF jsonb_typeof(append.events) IS DISTINCT FROM 'array' OR append.events = '[]' THEN
    RAISE EXCEPTION 'append to stream %: want an array of events', append.stream USING ERRCODE = 'invalid_parameter_value';
  END IF;
  total := jsonb_array_length(append.events);
  FOR i IN 0 .. total - 1 LOOP
    unknown := append.events -> i::integer; -- an expression at a time, which is faster than a query
    unknown := unknown - known;
    IF unknown <> '{}' THEN
      RAISE EXCEPTION 'append to stream %: event % has members that are not known: %', append.stream, i + 1, left(unknown::text, 200)
        USING ERRCODE = 'invalid_parameter_value', HINT = 'An event has ' || array_to_string(known, ', ') || '.';
    END IF;
  END LOOP;

  IF shared IS NOT NULL THEN -- as in Go's event.ParseContext
    FOREACH member IN ARRAY '{correlation_id,causation_id}'::text[] LOOP
      IF jsonb_typeof(shared -> member) IN ('string', 'null') THEN
        ids := coalesce(ids, '{}') || jsonb_build_object(member, nullif(shared ->> member, ''));
        shared := shared - member;
      END IF;
    END LOOP;
    IF coalesce(shared ->> 'traceparent', '') = '' THEN
      shared := shared - 'traceparent';
    END IF;
    shared := nullif(CASE jsonb_typeof(shared -> 'metadata') WHEN 'object' THEN (shared -> 'metadata') || (shared - 'metadata')
                     WHEN 'null' THEN shared - 'metadata' ELSE shared END, '{}');
  END IF;

  -- What is answered must be on disk. This holds for the rest of the transaction.
  IF current_setting('synchronous_commit') = 'off' THEN
    PERFORM set_config('synchronous_commit', 'local', true);
  END IF;

  -- This locks the stream until the transaction ends.
  INSERT INTO lanternist.streams AS s (stream, version) VALUES (append.stream, total)
    ON CONFLICT (stream) DO UPDATE SET version = s.version + total WHERE anything OR s.version = append.expected_version
    RETURNING s.version INTO newest;
  IF anything OR newest = append.expected_version + total THEN
    RETURN QUERY
      INSERT INTO lanternist.events AS e (stream, version, event_id, type, type_version, data, metadata, correlation_id, causation_id)
      SELECT append.stream, newest - total + r.ordinality, coalesce(r.event_id, gen_random_uuid()), r.type, coalesce(r.type_version, 1),
             r.data, coalesce(CASE jsonb_typeof(r.metadata) WHEN 'object' THEN shared || r.metadata END, r.metadata, shared),
             coalesce(r.correlation_id, ids ->> 'correlation_id'), coalesce(r.causation_id, ids ->> 'causation_id')
        FROM jsonb_populate_recordset(NULL::lanternist.events, append.events) WITH ORDINALITY r
      ON CONFLICT (event_id) DO NOTHING
      RETURNING e.version, e.event_id, e.position, e.recorded_at;
    GET DIAGNOSTICS stored = ROW_COUNT;
    IF stored = total THEN
      RETURN;
    END IF;
    IF stored = 0 THEN -- perhaps they are all there already
      UPDATE lanternist.streams s SET version = s.version - total WHERE s.stream = append.stream;
    END IF;
  END IF;

  SELECT count(*), count(DISTINCT e.version - r.ordinality), count(*) FILTER (WHERE e.stream = append.stream AND e.type = r.type
           AND e.type_version = coalesce(r.type_version, 1) AND e.data IS NOT DISTINCT FROM r.data
           AND (r.metadata IS NULL OR e.metadata IN (r.metadata, CASE jsonb_typeof(r.metadata) WHEN 'object' THEN e.metadata || r.metadata END))
           AND (r.correlation_id IS NULL OR e.correlation_id = r.correlation_id) AND (r.causation_id IS NULL OR e.causation_id = r.causation_id))
    INTO stored, runs, same
    FROM jsonb_populate_recordset(NULL::lanternist.events, append.events) WITH ORDINALITY r,
         LATERAL (SELECT * FROM lanternist.events e WHERE e.event_id = r.event_id OFFSET 0) e; -- one by one, by the index, however small the table was
  IF stored = 0 THEN
    newest := coalesce(newest - total, (SELECT s.version FROM lanternist.streams s WHERE s.stream = append.stream));
    RAISE EXCEPTION 'stream % is at version %, not %', append.stream, newest, append.expected_version USING ERRCODE = 'LN001',
      DETAIL = jsonb_build_object('stream', append.stream, 'expected_version', append.expected_version, 'current_version', newest)::text;
  ELSIF same < total OR runs > 1 THEN
    RAISE EXCEPTION 'append to stream %: ids of the events belong to other events already', append.stream USING ERRCODE = 'LN002',
      HINT = 'Repeat an append with exactly the events that it had, and give new events new ids.';
  END IF;
  RETURN QUERY
    SELECT e.version, e.event_id, e.position, e.recorded_at
      FROM jsonb_populate_recordset(NULL::lanternist.events, append.events) r,
           LATERAL (SELECT * FROM lanternist.events e WHERE e.event_id = r.event_id OFFSET 0) e
     ORDER BY e.version;
END $$;

-- take_locks also gives process.locked the metadata of the instance.
CREATE OR REPLACE FUNCTION lanternist.take_locks(instance text) RETURNS boolean
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  wanted text;
  token  bigint;
BEGIN
  FOR wanted IN SELECT s FROM lanternist.pending p, jsonb_array_elements_text(p.content) s
                 WHERE p.stream = instance AND p.name = 'lock' ORDER BY s COLLATE "C" LOOP
    token := lanternist.lock(wanted, instance, '100 years', 'process ' || split_part(instance, '-', 1));
    EXIT WHEN token IS NULL;
  END LOOP;
  IF token IS NULL THEN
    DELETE FROM lanternist.locks l WHERE l.owner = instance AND wanted IS NOT NULL;
    RETURN false;
  END IF;
  DELETE FROM lanternist.pending p WHERE p.stream = instance AND p.name = 'lock';
  PERFORM lanternist.append(instance, -1, jsonb_build_array(jsonb_build_object('type', 'process.locked',
      'data', jsonb_build_object('fence', token), 'causation_id', e.event_id, 'correlation_id', e.correlation_id, 'metadata', e.metadata)))
     FROM lanternist.events e WHERE e.stream = instance AND e.version = 1;
  RETURN true;
END $$;

-- finish_step also gives the result the metadata of its call.
CREATE OR REPLACE FUNCTION lanternist.finish_step(instance text, call_id text, result_id uuid, result_type text, result jsonb, correlation text)
RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET enable_seqscan = off AS $$
DECLARE
  newest    bigint;
  inherited jsonb;
BEGIN
  UPDATE lanternist.streams s SET version = s.version + 1 WHERE s.stream = instance RETURNING s.version INTO newest;
  DELETE FROM lanternist.pending p WHERE p.stream = instance AND p.name = call_id RETURNING p.content -> 'metadata' INTO inherited;
  IF NOT FOUND THEN
    RAISE EXCEPTION '% does not wait for % any more', instance, call_id USING ERRCODE = 'LN004';
  END IF;
  INSERT INTO lanternist.events (stream, version, event_id, type, data, metadata, correlation_id, causation_id)
    VALUES (instance, newest, result_id, result_type, result, inherited, correlation, call_id);
END $$;
