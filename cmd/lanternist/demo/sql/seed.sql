-- Fills the empty shop. The settings shop.customers, shop.products and shop.orders say how much.
-- The examples of the README name customer 33 and order 43, so a smaller shop is filled up to these numbers.
SELECT setseed(0.42);

CREATE TEMP TABLE size AS
SELECT greatest(current_setting('shop.customers')::int, 33) AS customers,
       greatest(current_setting('shop.products')::int, 10) AS products,
       greatest(current_setting('shop.orders')::int, 43) AS orders;
ANALYZE size;

-- Each kind of product is a category of a department, and has a typical price. Products take the kinds in turn.
CREATE TEMP TABLE kinds AS
SELECT row_number() OVER (ORDER BY k.n, d.id)::int AS n, d.id AS department_id, department, string_to_array(materials, ',') AS materials,
       split_part(kind, ':', 1) AS noun, split_part(kind, ':', 2)::int AS price
FROM (VALUES
    (1, 'Lighting', 'brass,ceramic,glass,rattan', 'floor lamp:160,desk lamp:70,pendant lamp:120,wall lamp:60,lantern:35'),
    (2, 'Tables', 'oak,walnut,marble,birch', 'side table:110,coffee table:240,dining table:690,desk:380,nightstand:130'),
    (3, 'Seating', 'leather,velvet,linen,corduroy', 'armchair:420,sofa:980,dining chair:120,footstool:85,bar stool:95'),
    (4, 'Storage', 'oak,pine,steel,bamboo', 'bookcase:230,sideboard:480,coat rack:55,shoe cabinet:140,wardrobe:620'),
    (5, 'Textiles', 'wool,linen,cotton,mohair', 'cushion:28,blanket:65,rug:190,curtain:55,bedspread:90'),
    (6, 'Kitchen', 'stoneware,porcelain,enamel,glass', 'mug:12,teapot:38,serving bowl:26,dinner plate:14,jug:24'),
    (7, 'Decoration', 'brass,copper,walnut,concrete', 'mirror:95,wall clock:48,vase:32,picture frame:19,candlestick:22'),
    (8, 'Garden', 'teak,cedar,steel,wicker', 'planter:42,garden chair:105,bird feeder:25,sun lounger:260,garden table:340')
) d (id, department, materials, kinds), unnest(string_to_array(kinds, ',')) WITH ORDINALITY k (kind, n);

DELETE FROM categories;
INSERT INTO categories (id, parent_id, name)
SELECT department_id, NULL, department FROM kinds
UNION SELECT 8 + n, department_id, upper(left(noun, 1)) || substr(noun, 2) || 's' FROM kinds;

-- 40 kinds, 4 materials and 23 series give 3,680 names before one repeats.
INSERT INTO products (id, category_id, sku, name, price, tags, attributes, updated_at)
SELECT i, 8 + n, upper(left(department, 3)) || '-' || 10000 + i, concat_ws(' ', series, material, noun), price,
       string_to_array(demo.pick('classic,modern,rustic,minimalist') || demo.pick(',,,;handmade,;bestseller,;new'), ';'),
       jsonb_build_object('material', material, 'list_price', price, 'stock', demo.roll(80), 'warranty_years', CASE WHEN price > 200 THEN 5 ELSE 2 END),
       date_trunc('second', now() - random() * interval '90 days')
FROM (
    SELECT i, n, department, noun, materials[1 + (i - 1) / 40 % 4] AS material, round(price * (0.7 + 0.7 * random())::numeric) - 0.10 AS price,
           split_part('Alder,Bracken,Cove,Dune,Ember,Fjell,Glade,Heath,Inlet,Juniper,Kestrel,Larch,Meadow,Nettle,Osprey,Pebble,Quill,'
                      'Rowan,Sorrel,Thistle,Upland,Vale,Wren', ',', 1 + ((i - 1) / 40 + n - 1) % 23) AS series
    FROM generate_series(1, (SELECT products FROM size)) i JOIN kinds ON n = 1 + (i - 1) % 40 ORDER BY i
) p;

SELECT demo.add_customers(customers, interval '1095 days') FROM size;

-- The shop grows, so more orders are recent. An order is of a customer who has registered before it.
-- pace is its unit of time: it is paid after 0.5, shipped after 3, and delivered after 6.
CREATE TEMP TABLE drafts AS
SELECT i AS id, demo.roll(floor(customers * (1 - age / 3))::int) AS customer_id, random() < 0.04 AS cancelled,
       date_trunc('second', now() - age * interval '364 days') AS created_at, interval '1 second' * (40000 + demo.roll(50000)) AS pace,
       1 + floor(4 * random() ^ 2)::int AS lines, floor(products * random() ^ 1.5)::int AS first_product, demo.roll(products / 4) AS stride
FROM size, LATERAL (SELECT i, ((orders - i + random()) / orders) ^ 1.3 AS age FROM generate_series(1, orders) i) aged;

-- Order 42 stays paid, so that a search for paid lamps always finds one. changeExample changes order 43.
UPDATE drafts SET customer_id = id - 10, cancelled = false, lines = 2, first_product = 0, stride = 1, pace = interval '1 day',
                  created_at = date_trunc('second', now()) - CASE id WHEN 42 THEN interval '30 hours' ELSE interval '10 minutes' END
WHERE id IN (42, 43);

CREATE TEMP TABLE lines AS
SELECT d.id AS order_id, line_no, p.id AS product_id, CASE WHEN d.id = 43 THEN 1 ELSE demo.quantity(price) END AS qty, price
FROM size, drafts d, generate_series(1, 4) line_no, products p
WHERE line_no <= lines AND p.id = 1 + (first_product + (line_no - 1) * stride) % size.products;

ANALYZE drafts, lines, addresses;

INSERT INTO orders (id, customer_id, ship_to, country, status, total, note, created_at)
SELECT d.id, customer_id, a.id, a.country,
       CASE WHEN cancelled THEN 'cancelled' WHEN created_at + pace * 6 < now() THEN 'delivered' WHEN created_at + pace * 3 < now() THEN 'shipped'
            WHEN created_at + pace / 2 < now() THEN 'paid' ELSE 'placed' END,
       total, CASE d.id WHEN 42 THEN 'No hurry. Please deliver after our move.' WHEN 43 THEN 'Please call an hour before delivery.' ELSE demo.note() END,
       created_at
FROM drafts d JOIN addresses a USING (customer_id)
JOIN (SELECT order_id, sum(qty * price) AS total FROM lines GROUP BY order_id) l ON l.order_id = d.id
WHERE a.kind = 'home' ORDER BY d.id;

INSERT INTO order_items SELECT * FROM lines;

INSERT INTO payments (order_id, method, amount, settled, paid_at)
SELECT id, demo.method(), total, true, d.created_at + pace / 2
FROM orders JOIN drafts d USING (id) WHERE status IN ('paid', 'shipped', 'delivered');

INSERT INTO shipments
SELECT s.* FROM orders o JOIN drafts d USING (id),
     demo.shipment(id, total, d.created_at + pace * 3, CASE status WHEN 'delivered' THEN d.created_at + pace * 6 END) s
WHERE status IN ('shipped', 'delivered');

UPDATE customers SET tier = demo.tier(spent)
FROM (SELECT customer_id, sum(total) AS spent FROM orders WHERE status NOT IN ('placed', 'cancelled') GROUP BY customer_id) o
WHERE id = customer_id AND id <> 33 AND tier <> demo.tier(spent);

SELECT setval('products_id_seq', products), setval('orders_id_seq', orders) FROM size;
DROP TABLE size, kinds, drafts, lines;
CREATE INDEX ON orders (status, id) WHERE id NOT IN (42, 43); -- for demo.orders
ANALYZE;
