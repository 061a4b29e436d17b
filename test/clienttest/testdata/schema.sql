CREATE TYPE order_status AS ENUM ('placed', 'paid', 'shipped');

CREATE TABLE customers (id integer PRIMARY KEY, name text NOT NULL, email text NOT NULL);

CREATE TABLE orders (
    id          text PRIMARY KEY,
    customer_id integer NOT NULL REFERENCES customers,
    status      order_status NOT NULL DEFAULT 'placed',
    total       numeric(30, 2) NOT NULL DEFAULT 0,
    serial      bigint NOT NULL DEFAULT 0,
    weight      double precision,
    gift        boolean NOT NULL DEFAULT false,
    note        text,
    tags        text[],
    extra       jsonb,
    placed_at   timestamptz NOT NULL DEFAULT '2026-01-05 10:30Z',
    margin      numeric(12, 2)
);

CREATE TABLE order_items (
    id       integer PRIMARY KEY,
    order_id text NOT NULL REFERENCES orders ON DELETE CASCADE,
    sku      text NOT NULL,
    price    numeric(12, 2) NOT NULL,
    cost     numeric(12, 2)
);

-- Customer 3 has no orders at first. Customer 4 has the ids that are awkward in a URL.
INSERT INTO customers VALUES
    (1, 'North Cafe', 'secret-1@north.example'), (2, 'Harbor Inn', 'secret-2@harbor.example'),
    (3, 'Hill Bakery', 'secret-3@hill.example'), (4, 'Odd Ids', 'secret-4@odd.example');

INSERT INTO orders (id, customer_id, status, total, serial, weight, note, tags, extra, margin) VALUES
    ('1', 1, 'paid', 12345678901234567890.10, 9007199254740993, 1.5, 'brass desk lamp', '{new,sale}',
     '{"big": 9007199254740993, "price": 0.10, "list": [1, null, "a"]}', 7.77),
    ('2', 2, 'placed', 570, 2, NULL, 'oak desk', NULL, NULL, 7.77),
    ('3', 1, 'placed', 310, -9223372036854775808, 2, E'say "hi", a\\b * \u2028 \u0085 \n 😀', '{}', '"text"', 7.77),
    ('4', 1, 'shipped', 'NaN', 4, '-Infinity', NULL, '{NULL}', '3', NULL);

INSERT INTO orders (id, customer_id)
SELECT unnest(ARRAY['.', '..', '/', 'a/b', 'a/../b', 'a/history', 'search', 'sync', 'rebuild', 'rollback', 'retire',
                    'generations', 'verify', 'asof', 'history', 'a b+c', '%2F', '?#&=', 'a:b', 'é😀', '']), 4;

INSERT INTO order_items VALUES (1, '1', 'LAMP', 39.90, 7.77), (2, '1', 'BULB', 5, 7.77), (3, '2', 'DESK', 570, 7.77);

-- The places are longitude and latitude: two in Oslo, and one in Bergen.
CREATE TABLE products (id integer PRIMARY KEY, name text NOT NULL, brand text NOT NULL, price numeric(30, 2), added date, place point);

INSERT INTO products VALUES
    (1, 'Leather sofa', 'Oakline', 900, '2025-03-01', '(10.75,59.91)'), (2, 'Linen sofa', 'Brightly', 450.50, '2026-01-05', '(10.75,59.92)'),
    (3, 'Café table', 'Oakline', 1e18, '2026-01-06', '(5.32,60.39)'), (4, 'Desk lamp', 'Brightly', NULL, NULL, NULL);
