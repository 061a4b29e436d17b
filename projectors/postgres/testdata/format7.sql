-- A live generation of format 7, as 0.6.0 wrote it (pg_dump --inserts). Its view is in prefixes_test.go.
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
CREATE TABLE lanternist_views._t_1 (
    _id text NOT NULL COLLATE pg_catalog."C",
    _version bigint NOT NULL,
    _deleted bigint,
    _doc json,
    _words tsvector,
    _ignored text[],
    _length integer,
    id bigint,
    name text COLLATE pg_catalog."C",
    note text COLLATE pg_catalog."C"
)
WITH (fillfactor='85', autovacuum_vacuum_scale_factor='0.02', autovacuum_vacuum_insert_scale_factor='0.02', autovacuum_analyze_scale_factor='0.02');
CREATE TABLE lanternist_views._t_1_words (
    word text NOT NULL COLLATE pg_catalog."C",
    documents bigint NOT NULL
);
CREATE TABLE lanternist_views._writers (
    identity text NOT NULL COLLATE pg_catalog."C",
    slot integer NOT NULL,
    writes bigint DEFAULT 0 NOT NULL
)
WITH (fillfactor='50');
CREATE VIEW lanternist_views.t AS
 SELECT t._id,
    t._version,
    t._doc AS document,
    t.id,
    (t.name COLLATE "default") AS name,
    (t.note COLLATE "default") AS note
   FROM lanternist_views._t_1 t
  WHERE (t._deleted IS NULL);
INSERT INTO lanternist_views._generations VALUES ('t', 1, 'MJL35GHDWY3ZBO5QPJQPMJSW7D', true, '{"number":1,"hash":"c995b743c6215fe1552b47be261d628d","definition":"view: t\nfrom: public.t\nfields: {id: null, name: null, note: null}\npostgres: {}\ntext:\n  language: english\n  fields: {name: 3, note: 1}\nedition: 2027\n","binding":"c7e0bb832f5c9809532397cd6699e2d3","live":false,"epoch":"7728471706514366206-1","deployment":"7728471706514366206/fx/fx","created":"2027-01-08T19:47:05.105880726Z"}', '{"columns":[{"name":"id","path":"id","type":"bigint","as":"integer"},{"name":"name","path":"name","type":"text","text":true,"sql":{"path":"name","type":{"oid":0,"mod":0,"name":"text","class":1}}},{"name":"note","path":"note","type":"text","text":true,"sql":{"path":"note","type":{"oid":0,"mod":0,"name":"text","class":1}}}],"format":7,"language":"english","lookups":null,"searched":true,"sql_view":[{"name":"id","path":"id"},{"name":"name","path":"name"},{"name":"note","path":"note"}],"text":{"format":3,"language":"english","fields":[{"path":"name","weight":3},{"path":"note","weight":1}]}}', '{"lsn": 1018297384, "home": "16481 16492", "time": "2027-01-08T19:47:05.649475699Z", "round": 65536, "offset": 65536, "served": true, "journal_id": "af13acb1-7bcf-467d-8dc6-7590899fbb6d"}');
INSERT INTO lanternist_views._t_1 VALUES ('1', 65536, NULL, '{"id":1,"name":"Oak lamp","note":"For a desk"}', '''+0:$2$lamp'' ''+0:=lamp'' ''+0:=oak'' ''+0:^oak'' ''+0:lamp'':2A ''+0:oak'':1A ''+0:|2'' ''+0:~oak~lamp'' ''=a'':16383 ''=desk'':16383 ''=for'':16383 ''=lamp'':16377A ''=oak'':16377A ''a'':11 ''desk'':12 ''for'':10 ''lamp'':2A,5A,8A ''oak'':1A,4A,7A', NULL, 9, 1, 'Oak lamp', 'For a desk');
INSERT INTO lanternist_views._t_1 VALUES ('2', 65536, NULL, '{"id":2,"name":"Lantern","note":"Old oak"}', '''+0:$1$lantern'' ''+0:=lantern'' ''+0:^lantern'' ''+0:lantern'':1A ''+0:|1'' ''=lantern'':16377A ''=oak'':16383 ''=old'':16383 ''lantern'':1A,3A,5A ''oak'':8 ''old'':7', NULL, 5, 2, 'Lantern', 'Old oak');
INSERT INTO lanternist_views._t_1 VALUES ('3', 65536, NULL, '{"id":3,"name":"Chair","note":"Of larch"}', '''+0:$1$chair'' ''+0:=chair'' ''+0:^chair'' ''+0:chair'':1A ''+0:|1'' ''=chair'':16377A ''=larch'':16383 ''=of'':16383 ''chair'':1A,3A,5A ''larch'':8 ''of'':7', NULL, 5, 3, 'Chair', 'Of larch');
INSERT INTO lanternist_views._t_1_words VALUES (' writes', 1);
INSERT INTO lanternist_views._t_1_words VALUES ('=for', 1);
INSERT INTO lanternist_views._t_1_words VALUES ('oak', 2);
INSERT INTO lanternist_views._t_1_words VALUES ('=lamp', 1);
INSERT INTO lanternist_views._t_1_words VALUES ('=chair', 1);
INSERT INTO lanternist_views._t_1_words VALUES ('=lantern', 1);
INSERT INTO lanternist_views._t_1_words VALUES ('=oak', 2);
INSERT INTO lanternist_views._t_1_words VALUES ('=old', 1);
INSERT INTO lanternist_views._t_1_words VALUES ('=desk', 1);
INSERT INTO lanternist_views._t_1_words VALUES ('=larch', 1);
INSERT INTO lanternist_views._t_1_words VALUES (' documents', 3);
INSERT INTO lanternist_views._t_1_words VALUES (' length', 19);
INSERT INTO lanternist_views._t_1_words VALUES (' filled', 1799437625);
INSERT INTO lanternist_views._t_1_words VALUES (' took', 5);
INSERT INTO lanternist_views._writers VALUES ('MJL35GHDWY3ZBO5QPJQPMJSW7D', 1, 0);
INSERT INTO lanternist_views._writers VALUES ('MJL35GHDWY3ZBO5QPJQPMJSW7D', 2, 0);
INSERT INTO lanternist_views._writers VALUES ('MJL35GHDWY3ZBO5QPJQPMJSW7D', 3, 0);
INSERT INTO lanternist_views._writers VALUES ('MJL35GHDWY3ZBO5QPJQPMJSW7D', 4, 0);
INSERT INTO lanternist_views._writers VALUES ('MJL35GHDWY3ZBO5QPJQPMJSW7D', 5, 0);
INSERT INTO lanternist_views._writers VALUES ('MJL35GHDWY3ZBO5QPJQPMJSW7D', 6, 0);
INSERT INTO lanternist_views._writers VALUES ('MJL35GHDWY3ZBO5QPJQPMJSW7D', 7, 0);
INSERT INTO lanternist_views._writers VALUES ('MJL35GHDWY3ZBO5QPJQPMJSW7D', 0, 1);
ALTER TABLE ONLY lanternist_views._generations
    ADD CONSTRAINT _generations_pkey PRIMARY KEY (view, number);
ALTER TABLE ONLY lanternist_views._t_1
    ADD CONSTRAINT _t_1_pkey PRIMARY KEY (_id);
ALTER TABLE ONLY lanternist_views._t_1_words
    ADD CONSTRAINT _t_1_words_pkey PRIMARY KEY (word);
ALTER TABLE ONLY lanternist_views._writers
    ADD CONSTRAINT _writers_pkey PRIMARY KEY (identity, slot);
CREATE INDEX _t_1_i1 ON lanternist_views._t_1 USING btree (_deleted) WHERE (_deleted IS NOT NULL);
CREATE INDEX _t_1_i_words ON lanternist_views._t_1 USING gin (_words);
