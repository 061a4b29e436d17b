-- advance_and_emit is lanternist.advance for changes that also append to other streams. A change may have:
--
--   emit  [{"stream", "events"}, …], as for lanternist.append. Nothing is appended for a change that is skipped.
--
-- It first locks all streams in the order of their names, as lanternist.advance and lanternist.append_all do. A stream
-- that does not exist is locked by a row with version 0, which is deleted if the stream gets no event.
CREATE OR REPLACE FUNCTION lanternist.advance_and_emit(changes jsonb) RETURNS SETOF text
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off AS $$
DECLARE
  names   text[] := ARRAY(SELECT jsonb_array_elements_text(
    jsonb_path_query_array(changes, '$[*].stream') || jsonb_path_query_array(changes, '$[*].emit[*].stream')));
  skipped text[];
  target  record;
BEGIN
  INSERT INTO lanternist.streams AS s SELECT DISTINCT n COLLATE "C", 0 FROM unnest(names) n ORDER BY 1
    ON CONFLICT (stream) DO UPDATE SET version = s.version WHERE false;
  skipped := ARRAY(SELECT lanternist.advance(changes));
  FOR target IN SELECT e.one ->> 'stream' AS stream, e.one -> 'events' AS events
                  FROM jsonb_array_elements(changes) WITH ORDINALITY c(one, n),
                       jsonb_array_elements(c.one -> 'emit') WITH ORDINALITY e(one, n)
                 WHERE c.one ->> 'stream' <> ALL (skipped) ORDER BY c.n, e.n LOOP
    IF (SELECT e.type FROM lanternist.events e WHERE e.stream = target.stream AND e.version = 1) = 'process.started' THEN
      RAISE EXCEPTION '% is the stream of a process; emit to another stream', target.stream
        USING ERRCODE = 'invalid_parameter_value';
    END IF;
    PERFORM lanternist.append(target.stream, -1, target.events);
  END LOOP;
  DELETE FROM lanternist.streams s WHERE s.stream = ANY (names) AND s.version = 0;
  RETURN QUERY SELECT unnest(skipped);
END $$;

REVOKE ALL ON FUNCTION lanternist.advance_and_emit FROM PUBLIC;
