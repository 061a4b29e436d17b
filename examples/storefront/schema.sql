CREATE TABLE customers (
    id   integer PRIMARY KEY,
    name text NOT NULL
);

CREATE TABLE orders (
    id          integer PRIMARY KEY GENERATED ALWAYS AS IDENTITY,
    customer_id integer NOT NULL REFERENCES customers,
    item        text NOT NULL,
    status      text NOT NULL DEFAULT 'placed',
    margin      numeric(3, 2) NOT NULL DEFAULT 0.25 -- the rule hides it from customers
);

INSERT INTO customers VALUES (1, 'North Cafe'), (2, 'Harbor Inn');

INSERT INTO orders (customer_id, item, status) VALUES
    (1, 'Desk lamp',     'shipped'),
    (2, 'Floor lamp',    'delivered'),
    (1, 'Reading chair', 'paid'),
    (2, 'Oak desk',      'placed');
