package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/starter"
)

// starterSource is the part of the database that init uses.
type starterSource struct {
	database string
	tables   []*row.Schema // that may be captured
	captured []*row.Schema // the part of tables that the configuration captures
	roots    []*row.Schema // the tables that get a view, if not all do
	others   []*row.Schema // after roots, the best candidates for views
	keys     []views.ForeignKey
	oneToOne []views.ForeignKey     // the keys whose columns are unique
	crowded  []views.ForeignKey     // the keys by which over listRowsMax rows reference one row
	leftOut  []string               // tables that are captured only if a flag names them, with the reason
	refused  []string               // tables that cannot be captured, with the reason
	named    func(*row.Schema) bool // reports whether a flag names a table
}

// look reads tables and foreign keys. It refuses a connection pooler, because the daemon cannot replicate through one.
func (c *initCmd) look(ctx context.Context) (*starterSource, error) {
	url := strings.TrimSpace(c.URL)
	if err := secret.CheckURLs(url); err != nil {
		return nil, badInput(fmt.Errorf("the database's URL is %w", err))
	}
	conn, err := cdc.Connect(ctx, cdc.Config{URL: url})
	if err != nil {
		return nil, badInput(fmt.Errorf("open the database: %w", err))
	}
	defer conn.Close(context.WithoutCancel(ctx))
	found := &starterSource{}
	if err := conn.QueryRow(ctx, "SELECT current_database()").Scan(&found.database); err != nil {
		return nil, fmt.Errorf("read the database's name: %w", err)
	}
	patterns, err := c.patterns(ctx, conn)
	if err != nil {
		return nil, err
	}
	tables, err := cdc.LoadCatalog(ctx, conn, patterns)
	if heirs := otherHeirs(tables); len(heirs) > 0 {
		patterns = append(patterns, heirs...)
		tables, err = cdc.LoadCatalog(ctx, conn, patterns)
	}
	if err != nil {
		return nil, badInput(fmt.Errorf("read tables: %w", err))
	}
	keys, err := cdc.ForeignKeys(ctx, conn, patterns)
	if err != nil {
		return nil, fmt.Errorf("read foreign keys: %w", err)
	}
	crowded, err := crowdedColumns(ctx, conn)
	if err != nil {
		return nil, fmt.Errorf("read statistics: %w", err)
	}
	for _, k := range keys {
		found.keys = append(found.keys, views.ForeignKey{Table: k.Table, Columns: k.Columns, RefTable: k.References, RefColumns: k.ReferencedColumns})
		if k.Unique {
			found.oneToOne = append(found.oneToOne, found.keys[len(found.keys)-1])
		} else if !slices.ContainsFunc(k.Columns, func(name string) bool { return !slices.Contains(crowded, k.Table+"."+name) }) {
			found.crowded = append(found.crowded, found.keys[len(found.keys)-1])
		}
	}
	if err := c.choose(ctx, conn, found, tables); err != nil {
		return nil, err
	}
	if len(found.tables) == 0 {
		return nil, badInput(fmt.Errorf("no table that can be captured matches %s\n%s", strings.Join(patterns, ", "), strings.Join(slices.Concat(found.refused, found.leftOut), "\n")))
	}
	return found, nil
}

// otherHeirs returns the names of the tables that inherit from some tables, and are not among them.
func otherHeirs(tables []*row.Schema) (names []string) {
	oids := oidsOf(tables)
	for _, s := range tables {
		for _, heir := range s.HeirsExcept(oids) {
			schema, name, _ := strings.Cut(heir, ".")
			names = append(names, namePart(schema)+"."+namePart(name))
		}
	}
	return names
}

func oidsOf(tables []*row.Schema) (oids []uint32) {
	for _, s := range tables {
		oids = append(oids, s.OID)
	}
	return oids
}

// listRowsMax is the length of the longest list that init writes. Each change of a row rewrites all of its list.
const listRowsMax = 1000

// crowdedColumns returns the qualified columns in which over listRowsMax rows share a value, by the last ANALYZE.
func crowdedColumns(ctx context.Context, conn *pgx.Conn) ([]string, error) {
	rows, _ := conn.Query(ctx, `SELECT concat_ws('.', schemaname, tablename, attname)
		FROM pg_stats JOIN pg_namespace n ON nspname = schemaname JOIN pg_class ON relnamespace = n.oid AND relname = tablename
		WHERE reltuples * coalesce(most_common_freqs[1], (1 - null_frac) / nullif(n_distinct, 0)) > $1`, listRowsMax) // CollectRows returns the error
	return pgx.CollectRows(rows, pgx.RowTo[string])
}

// patterns returns the tables that init examines: those of the flags, or else the schemas of --views, or else public.
func (c *initCmd) patterns(ctx context.Context, conn *pgx.Conn) ([]string, error) {
	switch {
	case len(c.Tables) > 0:
		return slices.Concat(c.Tables, c.Views), nil
	case len(c.Views) == 0:
		return []string{"public.*"}, nil
	}
	roots, err := cdc.LoadCatalog(ctx, conn, c.Views)
	if err != nil {
		return nil, badInput(fmt.Errorf("--views: %w", err))
	}
	var patterns []string
	for _, s := range roots {
		patterns = append(patterns, namePart(s.Namespace)+".*")
	}
	slices.Sort(patterns)
	return append(slices.Compact(patterns), c.Views...), nil
}

// choose divides tables into those that may be captured and those to leave out. A table that a flag names is left out
// only when it cannot be captured.
func (c *initCmd) choose(ctx context.Context, conn *pgx.Conn, found *starterSource, tables []*row.Schema) error {
	isRoot, err := cdc.Captures(c.Views)
	if err != nil {
		return badInput(err)
	}
	found.named, err = cdc.Captures(slices.DeleteFunc(slices.Concat(c.Tables, c.Views), func(name string) bool { return strings.HasSuffix(name, ".*") }))
	if err != nil {
		return badInput(err)
	}
	extensions, err := extensionTables(ctx, conn)
	if err != nil {
		return err
	}
	refused, err := cdc.Uncapturable(ctx, conn, tables)
	if err != nil {
		return err
	}
	kinds, err := otherKinds(ctx, conn)
	if err != nil {
		return err
	}
	// A view of a table must have the rows of all tables that inherit from it.
	usable := oidsOf(slices.DeleteFunc(slices.Clone(tables), func(s *row.Schema) bool {
		return kinds[s.OID] != "" || refused[s.OID] != "" || len(s.Key) == 0 || !found.named(s) && extensions[s.OID]+starter.Unsuitable(s) != ""
	}))
	var problems []error
	for _, s := range tables {
		why, list := "", &found.refused
		switch {
		case kinds[s.OID] != "":
			why = "it is " + kinds[s.OID] + ", and Postgres sends only the changes of its own tables; name the tables that it reads"
		case refused[s.OID] != "":
			why = strings.Replace(refused[s.OID], s.QualifiedName()+" has", "it has", 1)
		case len(s.Key) == 0:
			why = "it has no primary key"
		case len(s.HeirsExcept(usable)) > 0:
			why = s.HeirsExcept(usable)[0] + " inherits from it, and is not captured"
		case found.named(s):
		case extensions[s.OID] != "":
			why, list = "it belongs to the extension "+extensions[s.OID], &found.leftOut
		default:
			why, list = starter.Unsuitable(s), &found.leftOut
		}
		switch {
		case why == "" && isRoot(s):
			found.tables, found.roots = append(found.tables, s), append(found.roots, s)
		case why == "":
			found.tables = append(found.tables, s)
		case isRoot(s) && found.named(s):
			problems = append(problems, fmt.Errorf("--views: %s cannot have a view: %s", s.QualifiedName(), why))
		default:
			*list = append(*list, s.QualifiedName()+": "+why)
		}
	}
	if len(problems) > 0 {
		return badInput(errors.Join(problems...))
	}
	return nil
}

// extensionTables returns the extension that each table belongs to, by the table's OID.
func extensionTables(ctx context.Context, conn *pgx.Conn) (owners map[uint32]string, err error) {
	err = conn.QueryRow(ctx, `SELECT json_object_agg(d.objid, e.extname) FROM pg_depend d JOIN pg_extension e ON e.oid = d.refobjid
		WHERE d.classid = 'pg_class'::regclass AND d.refclassid = 'pg_extension'::regclass AND d.deptype = 'e'`).Scan(&owners)
	if err != nil {
		return nil, fmt.Errorf("read tables of extensions: %w", err)
	}
	return owners, nil
}
