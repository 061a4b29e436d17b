-- Narrow rows with random keys, and notes that no view uses.
CREATE TABLE customers (id uuid PRIMARY KEY, name text, email text, note text);
CREATE TABLE orders (id uuid PRIMARY KEY, customer_id uuid, status text, created_at timestamptz, note text);
CREATE TABLE items (id uuid PRIMARY KEY, order_id uuid, article text, quantity int, price numeric(8, 2), note text);

INSERT INTO customers SELECT md5('c' || n)::uuid, prose(2), prose(1) || n || '@example.com', prose(20) FROM generate_series(1, scaled(2000)) n;
INSERT INTO orders SELECT md5('o' || n)::uuid, md5('c' || pick(scaled(2000)))::uuid, (ARRAY['new', 'paid', 'sent'])[pick(3)], moment(), prose(pick(40))
  FROM generate_series(1, scaled(10000)) n;
INSERT INTO items SELECT md5('i' || n)::uuid, md5('o' || (n + 2) / 3)::uuid, prose(3), pick(5), random() * 100, md5('a' || n) || md5('b' || n) || md5('d' || n)
  FROM generate_series(1, scaled(30000)) n;
CREATE INDEX ON items (order_id);
ANALYZE customers, orders, items;
