CREATE TYPE status AS ENUM ('placed', 'paid', 'held');

CREATE TABLE customers (id integer PRIMARY KEY, name text, rev bigint DEFAULT 0);
INSERT INTO customers SELECT i, 'customer ' || i FROM generate_series(1, 40) i;

-- Orders 1 and 2 always exist, and belong to customers 1 and 2. A lookup of shop lists a whole view in Redis.
CREATE TABLE orders (
    id integer PRIMARY KEY, customer_id integer, status status DEFAULT 'placed', total integer DEFAULT 10,
    rev bigint DEFAULT 0, shop integer DEFAULT 1
);
INSERT INTO orders SELECT i, (i - 1) % 40 + 1 FROM generate_series(1, 200) i;
UPDATE orders SET status = 'held' WHERE id % 25 = 0;

CREATE TABLE visits (id bigint PRIMARY KEY, shop integer DEFAULT 1) PARTITION BY RANGE (id);
CREATE TABLE visits_0 PARTITION OF visits FOR VALUES FROM (0) TO (10);
CREATE TABLE visits_1 PARTITION OF visits FOR VALUES FROM (10) TO (20);
CREATE TABLE visits_2 PARTITION OF visits FOR VALUES FROM (20) TO (30);
INSERT INTO visits SELECT generate_series(0, 29);

CREATE SCHEMA tenant_0;
CREATE TABLE tenant_0.invoices (id integer PRIMARY KEY, rev bigint DEFAULT 0);
INSERT INTO tenant_0.invoices SELECT generate_series(1, 5);

-- This schema is not captured. Its rows show which commits have survived.
CREATE SCHEMA ledger;
CREATE TABLE ledger.probes (rev bigint PRIMARY KEY);
CREATE TABLE ledger.checkouts (key text PRIMARY KEY, declined boolean);
CREATE TABLE ledger.stock (key text, change integer);

CREATE FUNCTION ledger.reserve(key text) RETURNS void LANGUAGE sql AS 'INSERT INTO ledger.stock VALUES ($1, 1)';
CREATE FUNCTION ledger.release(key text) RETURNS void LANGUAGE sql AS 'INSERT INTO ledger.stock VALUES ($1, -1)';

CREATE FUNCTION ledger.invoices() RETURNS TABLE (tenant text, id integer, rev bigint) LANGUAGE plpgsql AS $$
BEGIN
    FOR tenant IN SELECT nspname FROM pg_namespace WHERE nspname LIKE 'tenant%' LOOP
        RETURN QUERY EXECUTE format('SELECT %L::text, id, rev FROM %I.invoices', tenant, tenant);
    END LOOP;
END $$;

-- No node may show or store these values. The nodes' folders have this file, so it does not spell them out.
ALTER TABLE customers ADD password text DEFAULT 'hush-' || 'hush';
CREATE TABLE salaries (id integer PRIMARY KEY, name text);
INSERT INTO salaries VALUES (1, 'hush-' || 'hush');

CREATE FUNCTION ledger.tables_with(part text) RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE name text;
BEGIN
    FOR name IN SELECT format('%I.%I', schemaname, tablename) FROM pg_tables WHERE schemaname LIKE 'lanternist%' LOOP
        RETURN QUERY EXECUTE format('SELECT %L::text FROM %1$s whole WHERE whole::text ~ $1 LIMIT 1', name)
            USING part || '|' || encode(part::bytea, 'hex');
    END LOOP;
END $$;
