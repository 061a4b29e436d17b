-- A live generation of format 3 (pg_dump --inserts). Its view is in formats_test.go.
CREATE SCHEMA lanternist_views;
CREATE TABLE lanternist_views._generations (
    view text NOT NULL COLLATE pg_catalog."C",
    number integer NOT NULL,
    identity text NOT NULL,
    live boolean DEFAULT false NOT NULL,
    info json NOT NULL,
    layout json NOT NULL,
    checkpoint json
)
WITH (fillfactor='50');
CREATE TABLE lanternist_views._orders_1 (
    _id text NOT NULL COLLATE pg_catalog."C",
    _version bigint NOT NULL,
    _deleted bigint,
    _doc json,
    _words tsvector,
    _ignored text[],
    _field_words tsvector,
    _long boolean,
    _packed jsonb,
    id bigint,
    status text COLLATE pg_catalog."C",
    total numeric,
    paid boolean,
    note text COLLATE pg_catalog."C",
    placed_at timestamp with time zone,
    customer_name text COLLATE pg_catalog."C",
    customer_country text COLLATE pg_catalog."C",
    items_sku text[] COLLATE pg_catalog."C",
    items_qty bigint[]
)
WITH (fillfactor='85', autovacuum_vacuum_scale_factor='0.02', autovacuum_vacuum_insert_scale_factor='0.02', autovacuum_analyze_scale_factor='0.02');
CREATE TABLE lanternist_views._writers (
    identity text NOT NULL COLLATE pg_catalog."C",
    slot integer NOT NULL,
    writes bigint DEFAULT 0 NOT NULL
)
WITH (fillfactor='50');
CREATE VIEW lanternist_views.orders AS
 SELECT t._id,
    t._version,
    t._doc AS document,
    t.id,
    t.status,
    t.total,
    t.paid,
    (t.note COLLATE "default") AS note,
    t.placed_at,
    (t.customer_name COLLATE "default") AS customer_name,
    t.customer_country,
    t.items_sku,
    t.items_qty
   FROM ( SELECT _orders_1._id,
            _orders_1._version,
            _orders_1._deleted,
            _orders_1._doc,
            _orders_1._words,
            _orders_1._ignored,
            _orders_1._field_words,
            _orders_1._long,
            _orders_1._packed,
            _orders_1.id,
            _orders_1.status,
            _orders_1.total,
            _orders_1.paid,
            _orders_1.note,
            _orders_1.placed_at,
            _orders_1.customer_name,
            _orders_1.customer_country,
            _orders_1.items_sku,
            _orders_1.items_qty,
            false AS _part
           FROM lanternist_views._orders_1
        UNION ALL
         SELECT _orders_1._id,
            _orders_1._version,
            _orders_1._deleted,
            _orders_1._doc,
            _orders_1._words,
            _orders_1._ignored,
            _orders_1._field_words,
            _orders_1._long,
            _orders_1._packed,
            _orders_1.id,
            _orders_1.status,
            _orders_1.total,
            _orders_1.paid,
            _orders_1.note,
            _orders_1.placed_at,
            _orders_1.customer_name,
            _orders_1.customer_country,
            _orders_1.items_sku,
            _orders_1.items_qty,
            true
           FROM lanternist_views._orders_1) t
  WHERE ((t._deleted IS NULL) AND
        CASE
            WHEN t._part THEN t._long
            ELSE (NOT t._long)
        END);
INSERT INTO lanternist_views._generations VALUES ('orders', 1, 'BSSLQEN7STJUTLI2Y55BIWURD3', true, '{"number":1,"hash":"30fe3e79d391df15fabfddb86efbe91e","live":false,"epoch":"","created":"2026-12-28T05:09:31.644325423Z"}', '{"columns":[{"name":"id","path":"id","type":"bigint","as":"integer"},{"name":"status","path":"status","type":"text","words":true,"facet":true},{"name":"total","path":"total","type":"numeric"},{"name":"paid","path":"paid","type":"boolean","facet":true},{"name":"note","path":"note","type":"text","text":true,"words":true},{"name":"placed_at","path":"placed_at","type":"timestamp with time zone"},{"name":"customer_name","path":"customer.name","type":"text","text":true,"words":true},{"name":"customer_country","path":"customer.country","type":"text","words":true,"facet":true},{"name":"items_sku","path":"items.sku","type":"text","list":true,"words":true,"nest":"items"},{"name":"items_qty","path":"items.qty","type":"bigint","list":true,"nest":"items","as":"integer"}],"format":3,"has_long":true,"has_packed":true,"lookups":null,"searched":true,"sql_view":[{"name":"id","path":"id"},{"name":"status","path":"status"},{"name":"total","path":"total"},{"name":"paid","path":"paid"},{"name":"note","path":"note"},{"name":"placed_at","path":"placed_at"},{"name":"customer_name","path":"customer.name"},{"name":"customer_country","path":"customer.country"},{"name":"items_sku","path":"items.sku"},{"name":"items_qty","path":"items.qty"}]}', NULL);
INSERT INTO lanternist_views._orders_1 VALUES ('1', 1, NULL, '{"id":1,"status":"new","total":2.5,"note":"red shoes","customer":{"name":"Ann"}}', '''ann'':6 ''new'':1 ''red'':3 ''shoes'':4', NULL, '''1:new'':1 ''4:red'':1 ''4:shoes'':2 ''6:ann'':1', false, NULL, 1, 'new', 2.5, NULL, 'red shoes', NULL, 'Ann', NULL, NULL, NULL);
INSERT INTO lanternist_views._orders_1 VALUES ('2', 1, NULL, '{"id":2,"status":"paid","total":7,"note":"red red lamp","customer":{"name":"Red"}}', '''lamp'':5 ''paid'':1 ''red'':3,4,7', NULL, '''1:paid'':1 ''4:lamp'':3 ''4:red'':1,2 ''6:red'':1', false, NULL, 2, 'paid', 7, NULL, 'red red lamp', NULL, 'Red', NULL, NULL, NULL);
INSERT INTO lanternist_views._writers VALUES ('BSSLQEN7STJUTLI2Y55BIWURD3', 1, 0);
INSERT INTO lanternist_views._writers VALUES ('BSSLQEN7STJUTLI2Y55BIWURD3', 2, 0);
INSERT INTO lanternist_views._writers VALUES ('BSSLQEN7STJUTLI2Y55BIWURD3', 3, 0);
INSERT INTO lanternist_views._writers VALUES ('BSSLQEN7STJUTLI2Y55BIWURD3', 4, 0);
INSERT INTO lanternist_views._writers VALUES ('BSSLQEN7STJUTLI2Y55BIWURD3', 5, 0);
INSERT INTO lanternist_views._writers VALUES ('BSSLQEN7STJUTLI2Y55BIWURD3', 6, 0);
INSERT INTO lanternist_views._writers VALUES ('BSSLQEN7STJUTLI2Y55BIWURD3', 7, 0);
INSERT INTO lanternist_views._writers VALUES ('BSSLQEN7STJUTLI2Y55BIWURD3', 0, 1);
ALTER TABLE ONLY lanternist_views._generations
    ADD CONSTRAINT _generations_pkey PRIMARY KEY (view, number);
ALTER TABLE ONLY lanternist_views._orders_1
    ADD CONSTRAINT _orders_1_pkey PRIMARY KEY (_id);
ALTER TABLE ONLY lanternist_views._writers
    ADD CONSTRAINT _writers_pkey PRIMARY KEY (identity, slot);
CREATE INDEX _orders_1_i1 ON lanternist_views._orders_1 USING btree (_deleted) WHERE (_deleted IS NOT NULL);
CREATE INDEX _orders_1_i2 ON lanternist_views._orders_1 USING gin (_words);
CREATE INDEX _orders_1_i3 ON lanternist_views._orders_1 USING gin (_field_words);
CREATE INDEX _orders_1_i4 ON lanternist_views._orders_1 USING btree (placed_at, _id) WHERE ((_deleted IS NULL) AND (NOT _long));
CREATE INDEX _orders_1_i5 ON lanternist_views._orders_1 USING btree (status, paid, customer_country) WHERE ((_deleted IS NULL) AND (NOT _long));
CREATE INDEX _orders_1_i6 ON lanternist_views._orders_1 USING btree (_id) WHERE _long;
