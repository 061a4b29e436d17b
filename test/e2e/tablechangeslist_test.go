package e2e

// tableChanges has the changes that TestTableChanges makes.
var tableChanges = []tableChange{
	{name: "column_added", cacheOnly: true, change: []string{"ALTER TABLE %[1]s.t ADD COLUMN w text DEFAULT 'w'"}},
	{name: "renamed", table: "t2", asks: ".t2", edit: []string{".t\n", ".t2\n", ".t,", ".t2,"}, change: []string{"ALTER TABLE %[1]s.t RENAME TO t2"}},
	{name: "swapped", unknown: true, asks: "lanternist apply", change: []string{
		"CREATE TABLE %[1]s.t_new (LIKE %[1]s.t INCLUDING ALL); INSERT INTO %[1]s.t_new SELECT * FROM %[1]s.t",
		"BEGIN; ALTER TABLE %[1]s.t RENAME TO t_old; ALTER TABLE %[1]s.t_new RENAME TO t; COMMIT",
	}, write: []string{"UPDATE %[1]s.t SET v = 'new' || id", "DELETE FROM %[1]s.t WHERE id = 3", "UPDATE %[1]s.t_old SET v = 'old'"}},
	{name: "recreated", unknown: true, change: []string{"BEGIN; DROP TABLE %[1]s.t; CREATE TABLE %[1]s.t (id int PRIMARY KEY, parent int, v text); INSERT INTO %[1]s.t VALUES (1, 1, 'first'); COMMIT"}},
	{name: "schema_reset", unknown: true, change: []string{"DROP SCHEMA %[1]s CASCADE; CREATE SCHEMA %[1]s", createParent + createdTable}},
	{name: "column_readded", unknown: true, change: []string{"ALTER TABLE %[1]s.t DROP COLUMN v", "ALTER TABLE %[1]s.t ADD COLUMN v text"}},
	{name: "columns_swapped", asks: "lanternist schemas ack", unknown: true, change: []string{
		"ALTER TABLE %[1]s.t ADD COLUMN v_new text; UPDATE %[1]s.t SET v_new = 'n' || id",
		"BEGIN; ALTER TABLE %[1]s.t RENAME v TO v_old; ALTER TABLE %[1]s.t RENAME v_new TO v; COMMIT",
	}},
	{name: "column_renamed", cacheOnly: true, asks: "v2", edit: []string{", v: }", ", v: {column: v2}}", ", v", ", v: {column: v2}"}, change: []string{"ALTER TABLE %[1]s.t RENAME v TO v2"},
		write: []string{"UPDATE %[1]s.t SET v2 = 'changed' WHERE id = 1"}},
	{name: "enum_recreated", unknown: true, create: "CREATE TYPE %[1]s.st AS ENUM ('new', 'paid', 'void'); CREATE TABLE %[1]s.t (id int PRIMARY KEY, parent int, v %[1]s.st); INSERT INTO %[1]s.t VALUES (1, 1, 'new'), (2, 2, 'paid')",
		change: []string{"BEGIN; CREATE TYPE %[1]s.st_new AS ENUM ('new', 'paid'); ALTER TABLE %[1]s.t ALTER v TYPE %[1]s.st_new USING v::text::%[1]s.st_new; " +
			"ALTER TYPE %[1]s.st RENAME TO st_old; ALTER TYPE %[1]s.st_new RENAME TO st; DROP TYPE %[1]s.st_old; COMMIT"},
		write: []string{"INSERT INTO %[1]s.t VALUES (7, 1, 'paid')", "UPDATE %[1]s.t SET v = 'paid' WHERE id = 1"}},
	{name: "domain_recreated", cacheOnly: true, unknown: true, create: "CREATE DOMAIN %[1]s.short AS text CHECK (length(value) < 20); CREATE TABLE %[1]s.t (id int PRIMARY KEY, parent int, v %[1]s.short); INSERT INTO %[1]s.t VALUES (1, 1, 'a'), (2, 2, 'b')",
		change: []string{"BEGIN; ALTER TABLE %[1]s.t ALTER v TYPE text; DROP DOMAIN %[1]s.short; CREATE DOMAIN %[1]s.short AS text; ALTER TABLE %[1]s.t ALTER v TYPE %[1]s.short; COMMIT"}},
	{name: "int_to_bigint", unknown: true, change: []string{"ALTER TABLE %[1]s.t ALTER id TYPE bigint, ALTER parent TYPE bigint"}},
	{name: "varchar_to_text", cacheOnly: true, create: "CREATE TABLE %[1]s.t (id int PRIMARY KEY, parent int, v varchar(3)); INSERT INTO %[1]s.t VALUES (1, 1, 'a'), (2, 2, 'b')", change: []string{"ALTER TABLE %[1]s.t ALTER v TYPE text"}},
	{name: "numeric_widened", cacheOnly: true, create: "CREATE TABLE %[1]s.t (id int PRIMARY KEY, parent int, v numeric(5,2)); INSERT INTO %[1]s.t VALUES (1, 1, 1.5), (2, 2, 2.25)", change: []string{"ALTER TABLE %[1]s.t ALTER v TYPE numeric(9,2)"},
		write: []string{"INSERT INTO %[1]s.t VALUES (7, 1, 1234567.89)", "UPDATE %[1]s.t SET v = 3 WHERE id = 1"}},
	{name: "timestamp_widened", cacheOnly: true, create: "CREATE TABLE %[1]s.t (id int PRIMARY KEY, parent int, v timestamp(0)); INSERT INTO %[1]s.t VALUES (1, 1, '2026-01-01 10:00:00'), (2, 2, '2026-01-02 10:00:00')", change: []string{"ALTER TABLE %[1]s.t ALTER v TYPE timestamp"},
		write: []string{"INSERT INTO %[1]s.t VALUES (7, 1, '2026-01-03 10:00:00.123456')", "UPDATE %[1]s.t SET v = '2026-01-03 11:00:00.5' WHERE id = 1"}},
	{name: "partition_attached", create: "CREATE TABLE %[1]s.t (id int, parent int, v text, PRIMARY KEY (id)) PARTITION BY RANGE (id); ALTER TABLE %[1]s.t REPLICA IDENTITY FULL; " +
		"CREATE TABLE %[1]s.t1 PARTITION OF %[1]s.t FOR VALUES FROM (0) TO (10); ALTER TABLE %[1]s.t1 REPLICA IDENTITY FULL; INSERT INTO %[1]s.t VALUES (1, 1, 'a'), (2, 2, 'b')", unknown: true, silent: true,
		change: []string{"CREATE TABLE %[1]s.t2 (id int PRIMARY KEY, parent int, v text); INSERT INTO %[1]s.t2 VALUES (10, 1, 'c'), (11, 2, 'd'), (12, 1, 'e'); ALTER TABLE %[1]s.t ATTACH PARTITION %[1]s.t2 FOR VALUES FROM (10) TO (20)"},
		write:  []string{"DELETE FROM %[1]s.t WHERE id = 10", "UPDATE %[1]s.t SET id = 13 WHERE id = 11", "UPDATE %[1]s.t SET v = 'changed' WHERE id = 1"}},
	{name: "key_changed", id: "tenant || ':' || id", formerID: "'3:' || id", asks: "key", unknown: true, change: []string{"BEGIN; ALTER TABLE %[1]s.t ADD COLUMN tenant int NOT NULL DEFAULT 3; ALTER TABLE %[1]s.t DROP CONSTRAINT t_pkey; ALTER TABLE %[1]s.t ADD PRIMARY KEY (tenant, id); COMMIT"}},
}
