// Package internal has no code. Its folder has what several other folders share. None of it knows views, stores or the
// daemon.
//
//	row                   a row of a table, and the table's definition
//	sqlvalue              how values of Postgres are equal, ordered and added
//	expr, keyform         the language of expressions; the functions of columns in joins and groups
//	tablename             patterns of tables and columns
//	unicode15             the version of Unicode that stored keys and words use
//	diag, yamlfile        the files that users write, and their mistakes
//	pgconnect, natsconn   connections to Postgres and NATS
//	outgoing              clients for HTTP and TLS
//	blob                  objects in a folder or in a cloud
//	cloudauth, secret     credentials
//	disk, keyvalue        the files and databases of stores
//	jsonrecord, jsonscan  stored records; fast reading of JSON
//	output                tables and progress in a terminal
//	servers               real Postgres, Elasticsearch and Redis, for the demo and for tests
//	faultpoint            places where tests end the process; empty in a release
//
// The helpers backoff, broadcast, buildversion, docpath and lru each have one small job.
//
// The folder may import no other folder.
package internal
