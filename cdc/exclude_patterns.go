package cdc

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
)

// schemasForPatterns returns the schemas that a pattern can match, or nothing if no entry is a pattern.
func schemasForPatterns(ctx context.Context, conn *pgx.Conn, entries []tablename.Column) (schemas []string, err error) {
	if !slices.ContainsFunc(entries, tablename.Column.IsPattern) {
		return nil, nil
	}
	const query = `SELECT array_agg(nspname::text) FROM pg_namespace WHERE nspname NOT LIKE 'pg\_%' AND nspname <> 'information_schema'`
	if err := conn.QueryRow(ctx, query).Scan(&schemas); err != nil {
		return nil, fmt.Errorf("find excluded columns: %w", err)
	}
	return schemas, nil
}

// expandSchema returns the schemas that an entry names.
func expandSchema(e tablename.Column, schemas []string) []string {
	if !e.IsPattern() || schemas == nil {
		return []string{e.Schema}
	}
	return slices.DeleteFunc(slices.Clone(schemas), func(schema string) bool { return !e.MatchesTable(schema, e.Table) })
}

// exclusionsFor is loadExclusions for tables whose definitions were just read.
//
// Matching a pattern reads the tables of all tenants, and loads and the stream ask for each table separately. To keep
// that linear, a recent result is reused for a table that was examined before with the same name and columns.
func exclusionsFor(ctx context.Context, conn *pgx.Conn, cfg Config, oids []uint32, definitions map[uint32]*row.Schema) (*exclusions, error) {
	if !slices.ContainsFunc(cfg.ExcludeColumns, func(entry string) bool { return strings.Contains(entry, "*") }) {
		return loadExclusions(ctx, conn, cfg, oids)
	}
	named := cfg.NamedTables
	if named == nil {
		named = cfg.Tables
	}
	recent, settings := &cfg.memory().recent, slices.Concat(cfg.ExcludeColumns, named)
	if len(oids) == 1 {
		if x := recent.get(settings, definitions[oids[0]]); x != nil {
			return x, nil
		}
	}
	x, err := loadExclusions(ctx, conn, cfg, oids)
	if err == nil {
		recent.put(settings, x, definitions)
	}
	return x, err
}

// exclusionsAgeMax is how long results are reused after the entries were last matched.
const exclusionsAgeMax = 3 * time.Second

// recentExclusions has the results of loadExclusions by table. The zero value is empty.
type recentExclusions struct {
	mu       sync.Mutex
	settings []string
	loaded   time.Time
	entries  []tablename.Column
	tables   map[uint32]examinedTable
}

type examinedTable struct {
	outline string
	columns []excludedColumn
	copies  []match
}

// outlineOf returns the parts of a definition on which its exclusions depend.
func outlineOf(s *row.Schema) string {
	text := fmt.Appendf(nil, "%s\x00%s", s.Namespace, s.Name)
	for _, c := range s.Columns {
		text = fmt.Appendf(text, "\x00%d %d %s", c.Number, c.Type.OID, c.Name)
	}
	return string(text)
}

// get returns the exclusions of one table, or nil if they must be loaded.
func (r *recentExclusions) get(settings []string, s *row.Schema) *exclusions {
	r.mu.Lock()
	defer r.mu.Unlock()
	if s == nil || len(r.tables) < 2 { // for one table, the periodic check calls get too, and must see others change
		return nil
	}
	if time.Since(r.loaded) > exclusionsAgeMax || !slices.Equal(r.settings, settings) || r.tables[s.OID].outline != outlineOf(s) {
		return nil
	}
	t := r.tables[s.OID]
	return &exclusions{entries: r.entries, columns: map[uint32][]excludedColumn{s.OID: t.columns}, copies: t.copies}
}

func (r *recentExclusions) put(settings []string, x *exclusions, definitions map[uint32]*row.Schema) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Equal(r.settings, settings) {
		r.settings, r.tables = settings, map[uint32]examinedTable{}
	}
	r.loaded, r.entries = time.Now(), x.entries
	for oid, s := range definitions {
		t := x.of(oid, s.Namespace, s.Name)
		r.tables[oid] = examinedTable{outlineOf(s), t.columns, t.copies}
	}
}
