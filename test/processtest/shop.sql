CREATE SCHEMA shop;
CREATE TABLE shop.faults (order_id bigint, action text, mode text, PRIMARY KEY (order_id, action));
CREATE TABLE shop.replied (stream text, state text, PRIMARY KEY (stream, state));

-- books has the effects. A service has one for each Idempotency-Key, and a function for each committed call.
CREATE TABLE shop.books (n serial PRIMARY KEY, order_id bigint, action text, key text UNIQUE);
CREATE INDEX ON shop.books (order_id);

CREATE FUNCTION shop.act(id bigint, what text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  PERFORM lanternist.assert_free('order-' || id);
  INSERT INTO shop.books (order_id, action) VALUES (id, what);
  CASE (SELECT mode FROM shop.faults WHERE order_id = id AND action = what)
    WHEN 'refused' THEN RAISE 'refused';
    WHEN 'silent' THEN RAISE 'busy' USING ERRCODE = 'serialization_failure';
    ELSE NULL;
  END CASE;
END $$;
CREATE FUNCTION shop.create_order(order_id bigint, total numeric) RETURNS void LANGUAGE sql AS $$ SELECT shop.act(order_id, 'create') $$;
CREATE FUNCTION shop.reject(order_id bigint) RETURNS void LANGUAGE sql AS $$ SELECT shop.act(order_id, 'reject') $$;
CREATE FUNCTION shop.reserve(order_id bigint) RETURNS void LANGUAGE sql AS $$ SELECT shop.act(order_id, 'reserve') $$;
CREATE FUNCTION shop.release(order_id bigint) RETURNS void LANGUAGE sql AS $$ SELECT shop.act(order_id, 'release') $$;
CREATE FUNCTION shop.confirm(order_id bigint) RETURNS void LANGUAGE sql AS $$ SELECT shop.act(order_id, 'confirm') $$;

-- serve books a request and returns its fault. An undo tolerates that there is nothing to undo.
CREATE FUNCTION shop.serve(id bigint, what text, idempotency_key text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  fault  text := coalesce((SELECT mode FROM shop.faults WHERE order_id = id AND action = what), '');
  undoes text := CASE what WHEN 'refunds' THEN 'charges' WHEN 'cancellations' THEN 'shipments' END;
BEGIN
  IF fault <> 'refused' AND (undoes IS NULL OR EXISTS (SELECT FROM shop.books WHERE order_id = id AND action = undoes)) THEN
    INSERT INTO shop.books (order_id, action, key) VALUES (id, what, idempotency_key) ON CONFLICT DO NOTHING;
  END IF;
  RETURN fault;
END $$;

CREATE FUNCTION shop.send(id bigint, type text) RETURNS void LANGUAGE sql AS $$
  SELECT FROM lanternist.append('order-' || id, -1, jsonb_build_array(jsonb_build_object('type', type, 'data',
    jsonb_build_object('order_id', id, 'total', 19.99, 'amount', 19.99, 'shipment_id', 's' || id, 'reason', 'refused'))))
$$;

-- react plays customers, the warehouse, time and the operator for all instances that wait for one of them.
CREATE FUNCTION shop.react() RETURNS void LANGUAGE plpgsql SET enable_seqscan = off SET jit = off AS $$
DECLARE
  i     record;
  fault text;
  reply text;
BEGIN
  UPDATE lanternist.pending SET due = now() WHERE ctid = ANY (ARRAY( -- results that wait for a silent attempt to end
    SELECT ctid FROM lanternist.pending WHERE content ? 'service' AND due > now() FOR UPDATE SKIP LOCKED));
  FOR i IN SELECT n.*, split_part(n.stream, '-', 2)::bigint AS id FROM lanternist.instances n
            WHERE NOT EXISTS (SELECT FROM lanternist.pending p WHERE p.stream = n.stream AND p.content ? 'step')
              AND (SELECT type FROM lanternist.events e WHERE e.stream = n.stream ORDER BY version DESC LIMIT 1)
                  NOT IN ('process.answered', 'process.refused', 'process.asked', 'process.fired', 'process.locked')
            ORDER BY n.stream LOOP
    fault := (SELECT mode FROM shop.faults WHERE order_id = i.id AND action = i.state);
    reply := (SELECT CASE WHEN fault IS NULL THEN yes ELSE no END FROM (VALUES
      ('ship', 'shipment.created', 'shipment.refused'), ('waiting_for_payment', 'payment.received', 'order.withdrawn'),
      ('waiting_for_inventory', 'stock.reserved', 'stock.refused'), ('waiting_for_shipment', 'shipment.delivered', NULL)
    ) r(state, yes, no) WHERE state = i.state);
    IF i.status = 'stuck' THEN
      DELETE FROM shop.faults WHERE order_id = i.id AND action IN ('refunds', 'release', 'reject', 'cancellations');
      PERFORM lanternist.append(i.stream, -1, jsonb_build_array(jsonb_build_object('type', 'process.asked', 'data',
        jsonb_build_object('action', CASE WHEN FOUND THEN 'resume' ELSE 'undo' END, 'why', 'test'))));
    ELSIF fault = 'silent' THEN
      UPDATE lanternist.pending SET due = due - interval '30 days' WHERE stream = i.stream AND kind = 'timer' AND due > now();
    ELSIF reply IS NOT NULL THEN
      INSERT INTO shop.replied VALUES (i.stream, i.state) ON CONFLICT DO NOTHING;
      IF FOUND THEN
        PERFORM shop.send(i.id, reply);
      END IF;
    END IF;
  END LOOP;
END $$;
