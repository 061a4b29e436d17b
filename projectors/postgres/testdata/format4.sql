-- A live generation of format 4, whose terms have format 1 (pg_dump --inserts). Its view is in searchboxtest/firstformat.go.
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
CREATE TABLE lanternist_views._products_1 (
    _id text NOT NULL COLLATE pg_catalog."C",
    _version bigint NOT NULL,
    _deleted bigint,
    _doc json,
    _words tsvector,
    _ignored text[],
    _length integer,
    _field_words tsvector,
    _long boolean,
    id bigint,
    tenant text COLLATE pg_catalog."C",
    name text COLLATE pg_catalog."C",
    brand text COLLATE pg_catalog."C",
    secret text COLLATE pg_catalog."C",
    description text COLLATE pg_catalog."C",
    price numeric,
    sizes bigint[],
    added date,
    _place9 point
)
WITH (fillfactor='85', autovacuum_vacuum_scale_factor='0.02', autovacuum_vacuum_insert_scale_factor='0.02', autovacuum_analyze_scale_factor='0.02');
CREATE TABLE lanternist_views._products_1_words (
    word text NOT NULL COLLATE pg_catalog."C",
    documents bigint NOT NULL
);
CREATE TABLE lanternist_views._writers (
    identity text NOT NULL COLLATE pg_catalog."C",
    slot integer NOT NULL,
    writes bigint DEFAULT 0 NOT NULL
)
WITH (fillfactor='50');
CREATE VIEW lanternist_views.products AS
 SELECT t._id,
    t._version,
    t._doc AS document,
    t.id,
    t.tenant,
    (t.name COLLATE "default") AS name,
    t.brand,
    (t.secret COLLATE "default") AS secret,
    (t.description COLLATE "default") AS description,
    t.price,
    t.sizes,
    t.added
   FROM ( SELECT _products_1._id,
            _products_1._version,
            _products_1._deleted,
            _products_1._doc,
            _products_1._words,
            _products_1._ignored,
            _products_1._length,
            _products_1._field_words,
            _products_1._long,
            _products_1.id,
            _products_1.tenant,
            _products_1.name,
            _products_1.brand,
            _products_1.secret,
            _products_1.description,
            _products_1.price,
            _products_1.sizes,
            _products_1.added,
            _products_1._place9,
            false AS _part
           FROM lanternist_views._products_1
        UNION ALL
         SELECT _products_1._id,
            _products_1._version,
            _products_1._deleted,
            _products_1._doc,
            _products_1._words,
            _products_1._ignored,
            _products_1._length,
            _products_1._field_words,
            _products_1._long,
            _products_1.id,
            _products_1.tenant,
            _products_1.name,
            _products_1.brand,
            _products_1.secret,
            _products_1.description,
            _products_1.price,
            _products_1.sizes,
            _products_1.added,
            _products_1._place9,
            true AS bool
           FROM lanternist_views._products_1) t
  WHERE ((t._deleted IS NULL) AND
        CASE
            WHEN t._part THEN t._long
            ELSE (NOT t._long)
        END);
INSERT INTO lanternist_views._generations VALUES ('products', 1, 'LNNNNEILAJKDDLNE4627S4V3Z3', true, '{"number":1,"hash":"62c8d48106b4216558b724cebaced413","live":false,"epoch":"7-1","created":"2026-12-31T19:09:44.495515592Z"}', '{"columns":[{"name":"id","path":"id","type":"bigint","as":"integer"},{"name":"tenant","path":"tenant","type":"text","facet":true},{"name":"name","path":"name","type":"text","text":true},{"name":"brand","path":"brand","type":"text","facet":true},{"name":"secret","path":"secret","type":"text","text":true},{"name":"description","path":"description","type":"text","text":true},{"name":"price","path":"price","type":"numeric"},{"name":"sizes","path":"sizes","type":"bigint","list":true,"as":"integer"},{"name":"added","path":"added","type":"date"},{"name":"_place9","path":"place","type":"point","as":"geo_point","hidden":true}],"format":4,"has_field_words":true,"has_long":true,"language":"german","lookups":null,"searched":true,"sql_view":[{"name":"id","path":"id"},{"name":"tenant","path":"tenant"},{"name":"name","path":"name"},{"name":"brand","path":"brand"},{"name":"secret","path":"secret"},{"name":"description","path":"description"},{"name":"price","path":"price"},{"name":"sizes","path":"sizes"},{"name":"added","path":"added"}],"text":{"language":"german","fields":[{"path":"name","weight":3},{"path":"secret","weight":2},{"path":"description","weight":1}]}}', NULL);
INSERT INTO lanternist_views._products_1 VALUES ('1', 1, NULL, '{"id":1,"tenant":"","name":"Flasche 1,5 l","description":"Für Kühlschrank-Türen","price":null,"sizes":null,"place":null}', '''+1,5'' ''+flasche'' ''+l'' ''1,5'':2,6,10 ''=1,5'' ''=flasche'' ''=fur'' ''=kuhlschrank'' ''=kuhlschrankturen'' ''=l'' ''=turen'' ''flasch'':1,5,9 ''fur'':13 ''kuhlschrank'':14 ''kuhlschranktur'':17 ''l'':3,7,11 ''tur'':15', NULL, 13, '''0:1,5'':2 ''0:=1,5'' ''0:=flasche'' ''0:=l'' ''0:flasch'':1 ''0:l'':3 ''2:=fur'' ''2:=kuhlschrank'' ''2:=kuhlschrankturen'' ''2:=turen'' ''2:fur'':1 ''2:kuhlschrank'':2 ''2:kuhlschranktur'':5 ''2:tur'':3', false, 1, '', 'Flasche 1,5 l', NULL, NULL, 'Für Kühlschrank-Türen', NULL, NULL, NULL, NULL);
INSERT INTO lanternist_views._products_1 VALUES ('2', 1, NULL, '{"id":2,"tenant":"","name":"C++ Buch","description":"978-3-16-148410-0","price":null,"sizes":null,"place":null}', '''+buch'' ''+c'' ''0'':14 ''148410'':13 ''16'':12 ''3'':11 ''978'':10 ''=0'' ''=148410'' ''=16'' ''=3'' ''=978'' ''=buch'' ''=c'' ''buch'':2,5,8 ''c'':1,4,7', NULL, 11, '''0:=buch'' ''0:=c'' ''0:buch'':2 ''0:c'':1 ''2:0'':5 ''2:148410'':4 ''2:16'':3 ''2:3'':2 ''2:978'':1 ''2:=0'' ''2:=148410'' ''2:=16'' ''2:=3'' ''2:=978''', false, 2, '', 'C++ Buch', NULL, NULL, '978-3-16-148410-0', NULL, NULL, NULL, NULL);
INSERT INTO lanternist_views._products_1 VALUES ('3', 1, NULL, '{"id":3,"tenant":"","name":"C# Buch","description":"智能手机","price":null,"sizes":null,"place":null}', '''+buch'' ''+c'' ''=buch'' ''=c'' ''=手'' ''=智'' ''=机'' ''=能'' ''buch'':2,5,8 ''c'':1,4,7 ''手'':12 ''智'':10 ''机'':13 ''能'':11', NULL, 10, '''0:=buch'' ''0:=c'' ''0:buch'':2 ''0:c'':1 ''2:=手'' ''2:=智'' ''2:=机'' ''2:=能'' ''2:手'':3 ''2:智'':1 ''2:机'':4 ''2:能'':2', false, 3, '', 'C# Buch', NULL, NULL, '智能手机', NULL, NULL, NULL, NULL);
INSERT INTO lanternist_views._products_1_words VALUES (' writes', 1);
INSERT INTO lanternist_views._products_1_words VALUES ('=kuhlschrankturen', 1);
INSERT INTO lanternist_views._products_1_words VALUES ('buch', 2);
INSERT INTO lanternist_views._products_1_words VALUES ('=buch', 2);
INSERT INTO lanternist_views._products_1_words VALUES ('=kuhlschrank', 1);
INSERT INTO lanternist_views._products_1_words VALUES ('c', 2);
INSERT INTO lanternist_views._products_1_words VALUES ('=turen', 1);
INSERT INTO lanternist_views._products_1_words VALUES ('=flasche', 1);
INSERT INTO lanternist_views._products_1_words VALUES (' documents', 3);
INSERT INTO lanternist_views._products_1_words VALUES (' length', 34);
INSERT INTO lanternist_views._products_1_words VALUES (' filled', 1798744185);
INSERT INTO lanternist_views._products_1_words VALUES (' took', 9);
INSERT INTO lanternist_views._writers VALUES ('LNNNNEILAJKDDLNE4627S4V3Z3', 1, 0);
INSERT INTO lanternist_views._writers VALUES ('LNNNNEILAJKDDLNE4627S4V3Z3', 2, 0);
INSERT INTO lanternist_views._writers VALUES ('LNNNNEILAJKDDLNE4627S4V3Z3', 3, 0);
INSERT INTO lanternist_views._writers VALUES ('LNNNNEILAJKDDLNE4627S4V3Z3', 4, 0);
INSERT INTO lanternist_views._writers VALUES ('LNNNNEILAJKDDLNE4627S4V3Z3', 5, 0);
INSERT INTO lanternist_views._writers VALUES ('LNNNNEILAJKDDLNE4627S4V3Z3', 6, 0);
INSERT INTO lanternist_views._writers VALUES ('LNNNNEILAJKDDLNE4627S4V3Z3', 7, 0);
INSERT INTO lanternist_views._writers VALUES ('LNNNNEILAJKDDLNE4627S4V3Z3', 0, 1);
ALTER TABLE ONLY lanternist_views._generations
    ADD CONSTRAINT _generations_pkey PRIMARY KEY (view, number);
ALTER TABLE ONLY lanternist_views._products_1
    ADD CONSTRAINT _products_1_pkey PRIMARY KEY (_id);
ALTER TABLE ONLY lanternist_views._products_1_words
    ADD CONSTRAINT _products_1_words_pkey PRIMARY KEY (word);
ALTER TABLE ONLY lanternist_views._writers
    ADD CONSTRAINT _writers_pkey PRIMARY KEY (identity, slot);
CREATE INDEX _products_1_i1 ON lanternist_views._products_1 USING btree (_deleted) WHERE (_deleted IS NOT NULL);
CREATE INDEX _products_1_i2 ON lanternist_views._products_1 USING btree (added, _id) WHERE ((_deleted IS NULL) AND (NOT _long));
CREATE INDEX _products_1_i3 ON lanternist_views._products_1 USING btree (tenant, brand) WHERE ((_deleted IS NULL) AND (NOT _long));
CREATE INDEX _products_1_i4 ON lanternist_views._products_1 USING gist (_place9);
CREATE INDEX _products_1_i5 ON lanternist_views._products_1 USING btree (_id) WHERE _long;
CREATE INDEX _products_1_i_field_words ON lanternist_views._products_1 USING gin (_field_words);
CREATE INDEX _products_1_i_words ON lanternist_views._products_1 USING gin (_words);
