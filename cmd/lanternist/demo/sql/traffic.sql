-- The transactions of the plausible shop. Each value stays within fixed limits, however long the traffic runs.

-- The traffic leaves the orders and the customer of the examples alone.
CREATE VIEW demo.orders AS SELECT * FROM orders WHERE id NOT IN (42, 43);

CREATE FUNCTION demo.any_customer() RETURNS bigint LANGUAGE sql AS $$ SELECT nullif(demo.roll(max(id)), 33) FROM customers $$;

CREATE FUNCTION demo.any_product() RETURNS bigint LANGUAGE sql AS $$ SELECT demo.roll(max(id)) FROM products $$;

-- next_order locks and returns the oldest order with a status. It returns null unless more orders than the backlog
-- have that status, so that no status dies out. A new order therefore is delivered within minutes.
CREATE FUNCTION demo.next_order(wanted text) RETURNS bigint LANGUAGE sql AS $$
    SELECT id FROM demo.orders WHERE status = wanted AND EXISTS (
        SELECT FROM (SELECT FROM demo.orders WHERE status = wanted ORDER BY id OFFSET (SELECT least(100, max(id) / 50) FROM orders) LIMIT 1) excess)
    ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED $$;

-- any_order locks and returns a random order with a status, or null.
CREATE FUNCTION demo.any_order(wanted text) RETURNS bigint LANGUAGE sql AS $$
    SELECT id FROM demo.orders WHERE status = wanted ORDER BY random() LIMIT 1 FOR UPDATE SKIP LOCKED $$;

CREATE FUNCTION demo.add_up(bigint) RETURNS void LANGUAGE sql AS $$
    UPDATE orders SET total = (SELECT coalesce(sum(qty * price), 0) FROM order_items WHERE order_id = $1) WHERE id = $1 $$;

CREATE FUNCTION demo.view_product(customer bigint, product bigint) RETURNS void LANGUAGE sql AS $$
    UPDATE customers c SET preferences = preferences || jsonb_build_object('last_viewed', p.name)
    FROM products p WHERE c.id = customer AND p.id = product $$;

CREATE FUNCTION demo.move(customer bigint) RETURNS void LANGUAGE sql AS $$
    UPDATE addresses a SET street = demo.street(c) FROM demo.countries c
    WHERE customer_id = customer AND kind = 'home' AND c.country = a.country $$;

-- The stock falls by one piece. A product that is sold out gets a new delivery.
CREATE FUNCTION demo.count_stock(product bigint) RETURNS void LANGUAGE sql AS $$
    UPDATE products SET updated_at = now(), attributes = attributes ||
        jsonb_build_object('stock', coalesce(nullif((attributes->>'stock')::int, 0) - 1, 20 * demo.roll(4)))
    WHERE id = product $$;

-- A product goes on sale, or returns to its list price.
CREATE FUNCTION demo.change_price(product bigint) RETURNS void LANGUAGE sql AS $$
    UPDATE products SET updated_at = now(),
        price = CASE WHEN 'sale' = ANY (tags) THEN (attributes->>'list_price')::numeric ELSE round(price * 0.8) - 0.10 END,
        tags = CASE WHEN 'sale' = ANY (tags) THEN array_remove(tags, 'sale') ELSE tags || '{sale}' END
    WHERE id = product AND ('sale' = ANY (tags) OR random() < 0.2) $$;

-- A cart is an order with the status draft. fill_cart adds a line or replaces one, up to four.
CREATE FUNCTION demo.fill_cart(cart bigint, product bigint) RETURNS void LANGUAGE sql AS $$
    INSERT INTO order_items
    SELECT cart, least(1 + floor(4 * random() ^ 3), 1 + (SELECT count(*) FROM order_items WHERE order_id = cart)), id, demo.quantity(price), price
    FROM products WHERE id = product AND cart IS NOT NULL AND NOT EXISTS (SELECT FROM order_items WHERE order_id = cart AND product_id = product)
    ON CONFLICT (order_id, line_no) DO UPDATE SET product_id = excluded.product_id, qty = excluded.qty, price = excluded.price;
    SELECT demo.add_up(cart) $$;

CREATE FUNCTION demo.open_cart(customer bigint) RETURNS void LANGUAGE plpgsql AS $$
DECLARE cart bigint;
BEGIN
    INSERT INTO orders (customer_id, ship_to, country, created_at)
    SELECT customer, id, country, clock_timestamp() FROM addresses WHERE customer_id = customer ORDER BY random() LIMIT 1 RETURNING id INTO cart;
    PERFORM demo.fill_cart(cart, demo.any_product());
END $$;

CREATE FUNCTION demo.abandon(bigint) RETURNS void LANGUAGE sql AS $$ DELETE FROM orders WHERE id = $1 $$;

-- The checkout takes the current prices. The event order.placed has only the lines that its transaction writes.
CREATE FUNCTION demo.place(bigint) RETURNS void LANGUAGE sql AS $$
    UPDATE order_items i SET price = p.price FROM products p WHERE order_id = $1 AND p.id = product_id;
    SELECT demo.add_up($1);
    UPDATE orders SET status = 'placed', note = demo.note() WHERE id = $1 $$;

CREATE FUNCTION demo.cancel(bigint) RETURNS void LANGUAGE sql AS $$ UPDATE orders SET status = 'cancelled' WHERE id = $1 $$;

CREATE FUNCTION demo.pay(bigint) RETURNS void LANGUAGE sql AS $$
    INSERT INTO payments (order_id, method, amount, settled, paid_at) SELECT id, demo.method(), total, true, clock_timestamp() FROM orders WHERE id = $1;
    UPDATE orders SET status = 'paid' WHERE id = $1;
    UPDATE customers SET tier = earned FROM (
        SELECT customer_id, demo.tier(sum(total)) AS earned FROM orders
        WHERE customer_id = (SELECT customer_id FROM orders WHERE id = $1) AND status IN ('paid', 'shipped', 'delivered') GROUP BY customer_id
    ) o WHERE id = customer_id AND id <> 33 AND tier < earned $$;

CREATE FUNCTION demo.ship(bigint) RETURNS void LANGUAGE sql AS $$
    INSERT INTO shipments SELECT s.* FROM orders, demo.shipment(id, total, clock_timestamp(), NULL) s WHERE id = $1;
    UPDATE orders SET status = 'shipped' WHERE id = $1 $$;

CREATE FUNCTION demo.deliver(bigint) RETURNS void LANGUAGE sql AS $$
    UPDATE shipments SET delivered_at = clock_timestamp() WHERE order_id = $1;
    UPDATE orders SET status = 'delivered' WHERE id = $1 $$;
