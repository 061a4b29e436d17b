-- A live generation of format 4 with flattened objects (pg_dump --inserts). Its view is in search/parts_test.go.
CREATE SCHEMA lanternist_views;
CREATE TABLE lanternist_views._contacts_1 (
    _id text NOT NULL COLLATE pg_catalog."C",
    _version bigint NOT NULL,
    _deleted bigint,
    _doc json,
    _words tsvector,
    _ignored text[],
    _length integer,
    _long boolean,
    _packed jsonb,
    id bigint,
    name text COLLATE pg_catalog."C",
    email text COLLATE pg_catalog."C",
    tags text[] COLLATE pg_catalog."C",
    calls_topic text[] COLLATE pg_catalog."C",
    calls_line bigint[]
)
WITH (fillfactor='85', autovacuum_vacuum_scale_factor='0.02', autovacuum_vacuum_insert_scale_factor='0.02', autovacuum_analyze_scale_factor='0.02');
CREATE TABLE lanternist_views._contacts_1_words (
    word text NOT NULL COLLATE pg_catalog."C",
    documents bigint NOT NULL
);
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
CREATE TABLE lanternist_views._writers (
    identity text NOT NULL COLLATE pg_catalog."C",
    slot integer NOT NULL,
    writes bigint DEFAULT 0 NOT NULL
)
WITH (fillfactor='50');
CREATE VIEW lanternist_views.contacts AS
 SELECT t._id,
    t._version,
    t._doc AS document,
    t.id,
    (t.name COLLATE "default") AS name,
    t.email,
    (t.tags COLLATE "default") AS tags,
    (t.calls_topic COLLATE "default") AS calls_topic,
    t.calls_line
   FROM ( SELECT _contacts_1._id,
            _contacts_1._version,
            _contacts_1._deleted,
            _contacts_1._doc,
            _contacts_1._words,
            _contacts_1._ignored,
            _contacts_1._length,
            _contacts_1._long,
            _contacts_1._packed,
            _contacts_1.id,
            _contacts_1.name,
            _contacts_1.email,
            _contacts_1.tags,
            _contacts_1.calls_topic,
            _contacts_1.calls_line,
            false AS _part
           FROM lanternist_views._contacts_1
        UNION ALL
         SELECT _contacts_1._id,
            _contacts_1._version,
            _contacts_1._deleted,
            _contacts_1._doc,
            _contacts_1._words,
            _contacts_1._ignored,
            _contacts_1._length,
            _contacts_1._long,
            _contacts_1._packed,
            _contacts_1.id,
            _contacts_1.name,
            _contacts_1.email,
            _contacts_1.tags,
            _contacts_1.calls_topic,
            _contacts_1.calls_line,
            true
           FROM lanternist_views._contacts_1) t
  WHERE ((t._deleted IS NULL) AND
        CASE
            WHEN t._part THEN t._long
            ELSE (NOT t._long)
        END);
INSERT INTO lanternist_views._contacts_1 VALUES ('1', 5, NULL, '{"id":1,"data":{"score":9,"day":"2026-01"}}', '', NULL, 0, false, '{".data": ["2026-01", "9"], ".data.day": ["2026-01"], ".data.score": ["9"]}', 1, NULL, NULL, NULL, NULL, NULL);
INSERT INTO lanternist_views._contacts_1 VALUES ('2', 5, NULL, '{"id":2,"data":{"score":10,"day":"2026-02"}}', '', NULL, 0, false, '{".data": ["10", "2026-02"], ".data.day": ["2026-02"], ".data.score": ["10"]}', 2, NULL, NULL, NULL, NULL, NULL);
INSERT INTO lanternist_views._contacts_1_words VALUES (' writes', 1);
INSERT INTO lanternist_views._contacts_1_words VALUES (' documents', 2);
INSERT INTO lanternist_views._contacts_1_words VALUES (' length', 0);
INSERT INTO lanternist_views._contacts_1_words VALUES (' filled', 1799069080);
INSERT INTO lanternist_views._contacts_1_words VALUES (' took', 9);
INSERT INTO lanternist_views._generations VALUES ('contacts', 1, 'PD42OR3IWCUC3BKWTMZWTE77ZU', true, '{"number":1,"hash":"c476d3490661670b4af8df9910536469","live":false,"epoch":"7-1","created":"2027-01-04T13:24:39.978028267Z"}', '{"columns":[{"name":"id","path":"id","type":"bigint","as":"integer"},{"name":"name","path":"name","type":"text","text":true,"words":true},{"name":"email","path":"email","type":"text","words":true,"facet":true},{"name":"tags","path":"tags","type":"text","list":true,"text":true,"words":true},{"name":"","path":"data","type":"text","list":true,"as":"flattened","packed":true,"hidden":true},{"name":"calls_topic","path":"calls.topic","type":"text","list":true,"text":true,"words":true,"nest":"calls"},{"name":"calls_line","path":"calls.line","type":"bigint","list":true,"nest":"calls","as":"integer"},{"name":"","path":"calls.data","type":"text","list":true,"nest":"calls","as":"flattened","packed":true,"hidden":true}],"format":4,"has_long":true,"has_packed":true,"lookups":null,"searched":true,"sql_view":[{"name":"id","path":"id"},{"name":"name","path":"name"},{"name":"email","path":"email"},{"name":"tags","path":"tags"},{"name":"calls_topic","path":"calls.topic"},{"name":"calls_line","path":"calls.line"}]}', NULL);
INSERT INTO lanternist_views._writers VALUES ('PD42OR3IWCUC3BKWTMZWTE77ZU', 1, 0);
INSERT INTO lanternist_views._writers VALUES ('PD42OR3IWCUC3BKWTMZWTE77ZU', 2, 0);
INSERT INTO lanternist_views._writers VALUES ('PD42OR3IWCUC3BKWTMZWTE77ZU', 3, 0);
INSERT INTO lanternist_views._writers VALUES ('PD42OR3IWCUC3BKWTMZWTE77ZU', 4, 0);
INSERT INTO lanternist_views._writers VALUES ('PD42OR3IWCUC3BKWTMZWTE77ZU', 5, 0);
INSERT INTO lanternist_views._writers VALUES ('PD42OR3IWCUC3BKWTMZWTE77ZU', 6, 0);
INSERT INTO lanternist_views._writers VALUES ('PD42OR3IWCUC3BKWTMZWTE77ZU', 7, 0);
INSERT INTO lanternist_views._writers VALUES ('PD42OR3IWCUC3BKWTMZWTE77ZU', 0, 1);
ALTER TABLE ONLY lanternist_views._contacts_1
    ADD CONSTRAINT _contacts_1_pkey PRIMARY KEY (_id);
ALTER TABLE ONLY lanternist_views._contacts_1_words
    ADD CONSTRAINT _contacts_1_words_pkey PRIMARY KEY (word);
ALTER TABLE ONLY lanternist_views._generations
    ADD CONSTRAINT _generations_pkey PRIMARY KEY (view, number);
ALTER TABLE ONLY lanternist_views._writers
    ADD CONSTRAINT _writers_pkey PRIMARY KEY (identity, slot);
CREATE INDEX _contacts_1_i1 ON lanternist_views._contacts_1 USING btree (_deleted) WHERE (_deleted IS NOT NULL);
CREATE INDEX _contacts_1_i2 ON lanternist_views._contacts_1 USING btree (email) WHERE ((_deleted IS NULL) AND (NOT _long));
CREATE INDEX _contacts_1_i3 ON lanternist_views._contacts_1 USING btree (_id) WHERE _long;
CREATE INDEX _contacts_1_i_words ON lanternist_views._contacts_1 USING gin (_words);
