-- Customers and products are ordinary tables. An order is only a stream of events.
CREATE SCHEMA fulfilment;
SET search_path = fulfilment;

CREATE TABLE customers (id integer PRIMARY KEY, name text NOT NULL, address text NOT NULL, email text, credit numeric(10,2) NOT NULL);
CREATE TABLE products (sku text PRIMARY KEY, name text NOT NULL, price numeric(10,2) NOT NULL, stock integer NOT NULL);
CREATE TABLE checkouts (order_id integer PRIMARY KEY, reserved boolean NOT NULL DEFAULT false, charged numeric(10,2) NOT NULL DEFAULT 0);

INSERT INTO customers VALUES (1, 'Harbor Hotel', '1 Quay Street', 'desk@harbor.example', 500), (2, 'Hill School', '2 Hill Road', NULL, 100);
INSERT INTO products VALUES ('lamp', 'Desk lamp', 40, 10), ('chair', 'Reading chair', 310, 2);

-- Appends one event to an order, and returns its version. It fails unless the stream has the expected version; NULL accepts any.
CREATE FUNCTION append(order_id integer, expected bigint, type text, data jsonb = '{}', type_version integer = 1) RETURNS bigint LANGUAGE sql AS $$
    SELECT version FROM lanternist.append('order-' || order_id, expected,
        jsonb_build_array(jsonb_build_object('type', type, 'type_version', type_version, 'data', data)))
$$;

-- Commands. Each checks a request, and appends what has happened.

CREATE FUNCTION place_order(order_id integer, customer_id integer, sku text, delivery text) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
    total numeric := (SELECT price FROM fulfilment.products p WHERE p.sku = place_order.sku);
BEGIN
    IF total IS NULL THEN RAISE 'there is no product %', sku; END IF;
    IF NOT EXISTS (SELECT FROM fulfilment.customers WHERE id = customer_id) THEN RAISE 'there is no customer %', customer_id; END IF;
    IF delivery IN ('standard', 'express') IS NOT TRUE THEN RAISE 'the delivery must be standard or express'; END IF;
    RETURN fulfilment.append(order_id, 0, 'order.placed', type_version => 2,
        data => jsonb_build_object('order_id', order_id, 'customer_id', customer_id, 'sku', sku, 'total', total, 'delivery', delivery));
END $$;

CREATE FUNCTION upgrade_order(order_id integer, expected bigint) RETURNS bigint LANGUAGE plpgsql AS $$
BEGIN
    IF NOT EXISTS (SELECT FROM lanternist.events WHERE stream = 'order-' || order_id AND type = 'order.confirmed') THEN
        RAISE 'order % is not confirmed', order_id;
    END IF;
    RETURN fulfilment.append(order_id, expected, 'order.upgraded');
END $$;

-- The steps of the saga, and their undos. Each takes effect once. RAISE refuses a step.

CREATE FUNCTION open_checkout(order_id integer) RETURNS void LANGUAGE sql AS $$
    INSERT INTO fulfilment.checkouts VALUES (order_id)
$$;

CREATE FUNCTION reject(order_id integer) RETURNS bigint LANGUAGE sql AS $$
    SELECT fulfilment.append(order_id, NULL, 'order.rejected')
$$;

CREATE FUNCTION reserve(order_id integer, sku text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    UPDATE fulfilment.products p SET stock = stock - 1 WHERE p.sku = reserve.sku AND stock > 0;
    IF NOT FOUND THEN RAISE 'out of stock'; END IF;
    UPDATE fulfilment.checkouts c SET reserved = true WHERE c.order_id = reserve.order_id;
END $$;

-- A step that runs out of time is undone too, so there may be no reservation.
CREATE FUNCTION release(order_id integer, sku text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    UPDATE fulfilment.checkouts c SET reserved = false WHERE c.order_id = release.order_id AND reserved;
    IF FOUND THEN UPDATE fulfilment.products p SET stock = stock + 1 WHERE p.sku = release.sku; END IF;
END $$;

CREATE FUNCTION charge(order_id integer, customer_id integer, total numeric) RETURNS bigint LANGUAGE plpgsql AS $$
BEGIN
    UPDATE fulfilment.customers SET credit = credit - total WHERE id = customer_id AND credit >= total;
    IF NOT FOUND THEN RAISE 'the credit is too low'; END IF;
    UPDATE fulfilment.checkouts c SET charged = total WHERE c.order_id = charge.order_id;
    RETURN fulfilment.append(order_id, NULL, 'order.confirmed');
END $$;

CREATE FUNCTION refund(order_id integer, customer_id integer) RETURNS void LANGUAGE sql AS $$
    UPDATE fulfilment.customers SET credit = credit + c.charged FROM fulfilment.checkouts c WHERE c.order_id = refund.order_id AND id = customer_id
$$;
