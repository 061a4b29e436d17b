-- A live generation of format 6, whose terms have format 2 (pg_dump --inserts). Its view is in search/languages_test.go.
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
INSERT INTO lanternist_views._generations VALUES ('products', 1, 'KCY2FHYT7PB5PT6335FMRVCRAJ', true, '{"number":1,"hash":"4b913a05c1a0b7b1cd6528c68891b6ee","live":false,"epoch":"7-1","created":"2027-01-04T14:02:58.616147761Z"}', '{"columns":[{"name":"id","path":"id","type":"bigint","as":"integer"},{"name":"tenant","path":"tenant","type":"text","facet":true},{"name":"name","path":"name","type":"text","text":true},{"name":"brand","path":"brand","type":"text","facet":true},{"name":"secret","path":"secret","type":"text","text":true},{"name":"description","path":"description","type":"text","text":true},{"name":"price","path":"price","type":"numeric"},{"name":"sizes","path":"sizes","type":"bigint","list":true,"as":"integer"},{"name":"added","path":"added","type":"date"},{"name":"_place9","path":"place","type":"point","as":"geo_point","hidden":true}],"format":6,"has_field_words":true,"has_long":true,"language":"arabic","lookups":null,"searched":true,"sql_view":[{"name":"id","path":"id"},{"name":"tenant","path":"tenant"},{"name":"name","path":"name"},{"name":"brand","path":"brand"},{"name":"secret","path":"secret"},{"name":"description","path":"description"},{"name":"price","path":"price"},{"name":"sizes","path":"sizes"},{"name":"added","path":"added"}],"text":{"format":2,"language":"arabic","fields":[{"path":"name","weight":3},{"path":"secret","weight":2},{"path":"description","weight":1}]}}', NULL);
INSERT INTO lanternist_views._products_1 VALUES ('1', 1, NULL, '{"id":1,"name":"Salt & Pepper"}', '''+0:$2$pepper'' ''+0:=pepper'' ''+0:=salt'' ''+0:^salt'' ''+0:pepper'':2A ''+0:salt'':1A ''+0:|2'' ''+0:~salt~pepper'' ''=pepper'':16377A ''=salt'':16377A ''pepper'':2A,5A,8A ''salt'':1A,4A,7A', NULL, 6, '''0:$2$pepper'' ''0:=pepper'' ''0:=salt'' ''0:^salt'' ''0:pepper'':2 ''0:salt'':1 ''0:|2'' ''0:~salt~pepper''', false, 1, NULL, 'Salt & Pepper', NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO lanternist_views._products_1 VALUES ('2', 1, NULL, '{"id":2,"name":"Salt and pepper"}', '''+0:$3$pepper'' ''+0:=and'' ''+0:=pepper'' ''+0:=salt'' ''+0:^salt'' ''+0:and'':2A ''+0:pepper'':3A ''+0:salt'':1A ''+0:|3'' ''+0:~and~pepper'' ''+0:~salt~and'' ''=and'':16377A ''=pepper'':16377A ''=salt'':16377A ''and'':2A,6A,10A ''pepper'':3A,7A,11A ''salt'':1A,5A,9A', NULL, 9, '''0:$3$pepper'' ''0:=and'' ''0:=pepper'' ''0:=salt'' ''0:^salt'' ''0:and'':2 ''0:pepper'':3 ''0:salt'':1 ''0:|3'' ''0:~and~pepper'' ''0:~salt~and''', false, 2, NULL, 'Salt and pepper', NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO lanternist_views._products_1 VALUES ('3', 1, NULL, '{"id":3,"name":"کتاب"}', '''+0:$1$کتاب'' ''+0:=کتاب'' ''+0:^کتاب'' ''+0:|1'' ''+0:کتاب'':1A ''=کتاب'':16377A ''کتاب'':1A,3A,5A', NULL, 3, '''0:$1$کتاب'' ''0:=کتاب'' ''0:^کتاب'' ''0:|1'' ''0:کتاب'':1', false, 3, NULL, 'کتاب', NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO lanternist_views._products_1 VALUES ('4', 1, NULL, '{"id":4,"name":"شاي"}', '''+0:$1$شا'' ''+0:=شاي'' ''+0:^شا'' ''+0:^شاي'' ''+0:|1'' ''+0:شا'':1A ''=شاي'':16377A ''شا'':1A,3A,5A', NULL, 3, '''0:$1$شا'' ''0:=شاي'' ''0:^شا'' ''0:^شاي'' ''0:|1'' ''0:شا'':1', false, 4, NULL, 'شاي', NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO lanternist_views._products_1 VALUES ('5', 1, NULL, '{"id":5,"name":"الحاسوب"}', '''+0:$1$حاسوب'' ''+0:=الحاسوب'' ''+0:^الحاسوب'' ''+0:^حاسوب'' ''+0:|1'' ''+0:حاسوب'':1A ''=الحاسوب'':16377A ''حاسوب'':1A,3A,5A', NULL, 3, '''0:$1$حاسوب'' ''0:=الحاسوب'' ''0:^الحاسوب'' ''0:^حاسوب'' ''0:|1'' ''0:حاسوب'':1', false, 5, NULL, 'الحاسوب', NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO lanternist_views._products_1 VALUES ('6', 1, NULL, '{"id":6,"name":"노트북을"}', '''+0:$1$노트북을'' ''+0:=ㄴㅗㅌㅡㅂㅜㄱㅇㅡㄹ'' ''+0:=노트북을'' ''+0:^ㄴㅗㅌㅡㅂㅜㄱㅇㅡㄹ'' ''+0:^노트북을'' ''+0:|1'' ''+0:ㄴㅗㅌㅡㅂㅜㄱㅇㅡㄹ'':7A ''+0:노트북을'':1A ''=ㄴㅗㅌㅡㅂㅜㄱㅇㅡㄹ'':16377A ''=노트북을'':16377A ''ㄴㅗㅌㅡㅂㅜㄱㅇㅡㄹ'':7A,9A,11A ''노트북을'':1A,3A,5A', NULL, 6, '''0:$1$노트북을'' ''0:=ㄴㅗㅌㅡㅂㅜㄱㅇㅡㄹ'' ''0:=노트북을'' ''0:^ㄴㅗㅌㅡㅂㅜㄱㅇㅡㄹ'' ''0:^노트북을'' ''0:|1'' ''0:ㄴㅗㅌㅡㅂㅜㄱㅇㅡㄹ'':3 ''0:노트북을'':1', false, 6, NULL, '노트북을', NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO lanternist_views._products_1 VALUES ('7', 1, NULL, '{"id":7,"name":"手機殼"}', '''+0:$3$殼'' ''+0:=手'' ''+0:=機'' ''+0:=殼'' ''+0:^手'' ''+0:|3'' ''+0:~手~機'' ''+0:~機~殼'' ''+0:手'':1A ''+0:手機'':13A ''+0:機'':2A ''+0:機殼'':14A ''+0:殼'':3A ''=手'':16377A ''=機'':16377A ''=殼'':16377A ''手'':1A,5A,9A ''手機'':13A,16A,19A ''機'':2A,6A,10A ''機殼'':14A,17A,20A ''殼'':3A,7A,11A', NULL, 15, '''0:$3$殼'' ''0:=手'' ''0:=機'' ''0:=殼'' ''0:^手'' ''0:|3'' ''0:~手~機'' ''0:~機~殼'' ''0:手'':1 ''0:手機'':5 ''0:機'':2 ''0:機殼'':6 ''0:殼'':3', false, 7, NULL, '手機殼', NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO lanternist_views._products_1 VALUES ('8', 1, NULL, '{"id":8,"name":"۱۳"}', '''+0:$1$۱۳'' ''+0:=۱۳'' ''+0:^۱۳'' ''+0:|1'' ''+0:۱۳'':1A ''=۱۳'':16377A ''۱۳'':1A,3A,5A', NULL, 3, '''0:$1$۱۳'' ''0:=۱۳'' ''0:^۱۳'' ''0:|1'' ''0:۱۳'':1', false, 8, NULL, '۱۳', NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO lanternist_views._products_1_words VALUES (' writes', 1);
INSERT INTO lanternist_views._products_1_words VALUES ('=手', 1);
INSERT INTO lanternist_views._products_1_words VALUES ('=الحاسوب', 1);
INSERT INTO lanternist_views._products_1_words VALUES ('=شاي', 1);
INSERT INTO lanternist_views._products_1_words VALUES ('=salt', 2);
INSERT INTO lanternist_views._products_1_words VALUES ('=노트북을', 1);
INSERT INTO lanternist_views._products_1_words VALUES ('=殼', 1);
INSERT INTO lanternist_views._products_1_words VALUES ('salt', 2);
INSERT INTO lanternist_views._products_1_words VALUES ('=and', 1);
INSERT INTO lanternist_views._products_1_words VALUES ('=ㄴㅗㅌㅡㅂㅜㄱㅇㅡㄹ', 1);
INSERT INTO lanternist_views._products_1_words VALUES ('=pepper', 2);
INSERT INTO lanternist_views._products_1_words VALUES ('=کتاب', 1);
INSERT INTO lanternist_views._products_1_words VALUES ('=۱۳', 1);
INSERT INTO lanternist_views._products_1_words VALUES ('pepper', 2);
INSERT INTO lanternist_views._products_1_words VALUES ('=機', 1);
INSERT INTO lanternist_views._products_1_words VALUES (' documents', 8);
INSERT INTO lanternist_views._products_1_words VALUES (' length', 48);
INSERT INTO lanternist_views._products_1_words VALUES (' filled', 1799071379);
INSERT INTO lanternist_views._products_1_words VALUES (' took', 3);
INSERT INTO lanternist_views._writers VALUES ('KCY2FHYT7PB5PT6335FMRVCRAJ', 1, 0);
INSERT INTO lanternist_views._writers VALUES ('KCY2FHYT7PB5PT6335FMRVCRAJ', 2, 0);
INSERT INTO lanternist_views._writers VALUES ('KCY2FHYT7PB5PT6335FMRVCRAJ', 3, 0);
INSERT INTO lanternist_views._writers VALUES ('KCY2FHYT7PB5PT6335FMRVCRAJ', 4, 0);
INSERT INTO lanternist_views._writers VALUES ('KCY2FHYT7PB5PT6335FMRVCRAJ', 5, 0);
INSERT INTO lanternist_views._writers VALUES ('KCY2FHYT7PB5PT6335FMRVCRAJ', 6, 0);
INSERT INTO lanternist_views._writers VALUES ('KCY2FHYT7PB5PT6335FMRVCRAJ', 7, 0);
INSERT INTO lanternist_views._writers VALUES ('KCY2FHYT7PB5PT6335FMRVCRAJ', 0, 1);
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
