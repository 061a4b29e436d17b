package cdc

// withPartitions begins a query with the relation partitions(root, relid). It has each of the tables $1, and their
// partitions at all levels. pg_partition_tree would lock them one by one, and could deadlock with a migration.
//
// inhdetachpending is read through to_jsonb, because not every version has it.
const withPartitions = `
	WITH RECURSIVE partitions(root, relid) AS (
	     SELECT DISTINCT o, o FROM unnest($1::oid[]) o
	      UNION ALL
	     SELECT t.root, i.inhrelid FROM partitions t JOIN pg_inherits i ON i.inhparent = t.relid
	      WHERE (SELECT c.relispartition AND (to_jsonb(i) ->> 'inhdetachpending')::bool IS NOT TRUE FROM pg_class c WHERE c.oid = i.inhrelid))`
