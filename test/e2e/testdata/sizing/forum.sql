-- Long texts in TOAST, partitions, and a join without an index. No table is ever analyzed.
CREATE TABLE posts (id int PRIMARY KEY, title text, body text, draft bool, written timestamptz) WITH (autovacuum_enabled = off);
CREATE TABLE votes (id int PRIMARY KEY, post_id int, member int, cast_at timestamptz) PARTITION BY HASH (id);
CREATE TABLE votes_0 PARTITION OF votes FOR VALUES WITH (MODULUS 2, REMAINDER 0) WITH (autovacuum_enabled = off);
CREATE TABLE votes_1 PARTITION OF votes FOR VALUES WITH (MODULUS 2, REMAINDER 1) WITH (autovacuum_enabled = off);

INSERT INTO posts SELECT n, prose(6), prose((30 * 50 ^ random())::int), random() < 0.3, moment() FROM generate_series(1, scaled(2000)) n;
INSERT INTO votes SELECT n, pick(scaled(2000)), pick(5000), moment() FROM generate_series(1, scaled(60000)) n;
