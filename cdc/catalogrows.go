package cdc

// catalogRows selects the rows of one catalog whose changes matter.
type catalogRows struct {
	// all is a FROM clause for the rows of all tables. It may use "tables" and "schemas" of digestQuery.
	all string
	// sign is a query of the subset that belongs to the objects $2, or "". It returns each row's object and xmin.
	sign  string
	since int // the first version of Postgres with this catalog
}

var (
	// identityRows selects the rows that change when a published table becomes unwritable. pg_attribute is not needed:
	// a column causes that only when it is added, which changes pg_class, or dropped together with an index.
	identityRows = []catalogRows{
		{all: `tables`, sign: `SELECT oid, xmin::text FROM pg_class WHERE oid = ANY($2)`},
		{all: `pg_inherits`, sign: `SELECT inhparent, concat(xmin, ' ', (SELECT c.xmin FROM pg_class c WHERE c.oid = inhrelid))
			FROM pg_inherits WHERE inhparent = ANY($2)`},
		{all: `pg_publication`}, // signQuery finds its row by name
		{all: `pg_publication_rel`, sign: `SELECT prrelid, xmin::text FROM pg_publication_rel WHERE prrelid = ANY($2)`},
		{all: `pg_publication_namespace`, since: 150000,
			sign: `SELECT pnnspid, xmin::text FROM pg_publication_namespace WHERE pnnspid = ANY($2)`},
		{all: `pg_index WHERE (indisprimary OR indisreplident) AND indrelid IN (SELECT oid FROM tables)`,
			sign: `SELECT indrelid, xmin::text FROM pg_index WHERE indrelid = ANY($2) AND (indisprimary OR indisreplident)`},
	}
	// shapeRows has the rows on which shapes, and the right to publish their tables, depend.
	shapeRows = append([]catalogRows{
		{all: `schemas`, sign: `SELECT oid, xmin::text FROM pg_namespace WHERE oid = ANY($2::oid[])`},
		{all: `pg_enum`, sign: `SELECT enumtypid, xmin::text FROM pg_enum WHERE enumtypid = ANY($2)`},
		{all: `pg_auth_members`},
		{all: `pg_attribute WHERE attnum > 0 AND attrelid IN (SELECT oid FROM tables)`,
			sign: `SELECT attrelid, xmin::text FROM pg_attribute WHERE attrelid = ANY($2) AND attnum > 0`},
		{all: `pg_type WHERE typnamespace IN (SELECT oid FROM schemas)`},
	}, identityRows...)
)
