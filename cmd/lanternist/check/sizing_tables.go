package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cmd/lanternist/preview"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

const (
	sampledTables = 50 // besides those that views need
	eventBytes    = 40 // of a change in the journal, without its rows

	// The time of a load on two cores.
	secondsPerRow  = 2e-6
	secondsPerByte = 10e-9 // of the mirror
)

// table has the statistics of a table and its partitions, and possibly a sample.
type table struct {
	preview.Sample
	live             float64 // rows, by the counters of changes
	changes, updates float64
	indexes          []mirror.Index
	sampled          bool
	// model is the largest table with the same name and columns, as tenants have. Its sample serves all of them.
	model *table
}

// A partition that was never analyzed makes the number of rows unknown, unless it is empty.
const catalogSQL = `
	SELECT t.oid, coalesce(sum(pages), 0), coalesce(sum(heap + coalesce(pg_relation_size(nullif(c.reltoastrelid, 0)), 0)), 0)::float8,
	       CASE WHEN bool_and(c.reltuples > 0 OR pages = 0) THEN sum(c.reltuples / greatest(c.relpages, 1) * pages) ELSE 0 END,
	       sum(pg_stat_get_live_tuples(c.oid))::float8, sum(pg_stat_get_tuples_updated(c.oid))::float8,
	       sum(pg_stat_get_tuples_inserted(c.oid) + pg_stat_get_tuples_updated(c.oid) + pg_stat_get_tuples_deleted(c.oid))::float8
	  FROM pg_class t,
	       LATERAL (SELECT t.oid UNION SELECT relid FROM pg_partition_tree(t.oid) WHERE t.relkind = 'p') part
	       JOIN pg_class c ON c.oid = part.oid,
	       pg_relation_size(c.oid) heap, LATERAL (SELECT heap / current_setting('block_size')::float8) size(pages)
	 WHERE t.oid = ANY($1) GROUP BY 1 ORDER BY 3 DESC, 1`

// readCatalog fills the tables, and returns the time since which their changes were counted.
func (e *estimator) readCatalog(ctx context.Context) (since time.Time, err error) {
	conn, err := cdc.Connect(ctx, e.Source)
	if err != nil {
		return since, err
	}
	defer func() { err = errors.Join(err, conn.Close(ctx)) }()
	if _, err := conn.Exec(ctx, "BEGIN READ ONLY; SET LOCAL lock_timeout = '1s'; SET LOCAL jit = off"); err != nil {
		return since, err
	}
	schemas, indexes, models := map[uint32]*row.Schema{}, map[uint32][]mirror.Index{}, map[string]*table{}
	for _, s := range e.Tables {
		schemas[s.OID] = s
	}
	for _, v := range e.Views {
		for _, ix := range v.Indexes() {
			indexes[ix.OID] = append(indexes[ix.OID], ix)
		}
	}
	rows, _ := conn.Query(ctx, catalogSQL, slices.Collect(maps.Keys(schemas))) // ForEachRow returns the error
	var oid uint32
	var next table
	_, err = pgx.ForEachRow(rows, []any{&oid, &next.Pages, &next.Bytes, &next.Count, &next.live, &next.updates, &next.changes}, func() error {
		t, shape := new(next), schemas[oid].Name
		for _, c := range schemas[oid].Columns {
			shape += "\x00" + c.Name
		}
		models[shape] = cmp.Or(models[shape], t)
		t.Schema, t.indexes, t.model = schemas[oid], indexes[oid], models[shape]
		e.tables[oid], e.bySize = t, append(e.bySize, t)
		return nil
	})
	if err != nil {
		return since, err
	}
	// Counters that were never reset are as old as those of the server. Both outlast a restart.
	err = conn.QueryRow(ctx, `SELECT coalesce(d.stats_reset, a.stats_reset, now()) FROM pg_stat_database d, pg_stat_archiver a
		WHERE datname = current_database()`).Scan(&since)
	return since, err
}

func (e *estimator) sampleLargest(ctx context.Context) error {
	left, enough := sampledTables, time.Now().Add(timeout/3)
	for _, t := range e.bySize {
		if t.model == t && left > 0 && time.Now().Before(enough) {
			if _, err := e.sample(ctx, t.Schema.OID); err != nil {
				return err
			}
			left--
		}
	}
	return nil
}

// sample reads the sample of a table once.
func (e *estimator) sample(ctx context.Context, oid uint32) (*preview.Sample, error) {
	t := e.tables[oid]
	if !t.sampled && t.Pages > 0 {
		read := t.Sample
		isRead := func(column string) bool { return !e.OnlyUsed || e.IsUsed(t.Schema, column) }
		if err := read.Read(ctx, e.Source, isRead); err != nil {
			return nil, fmt.Errorf("sample %s: %w", t.Schema.QualifiedName(), err)
		}
		t.Sample, t.sampled = read, true
	}
	return &t.Sample, nil
}

// rows returns the best known number of rows.
func (t *table) rows() float64 {
	if t.sampled || t.Pages == 0 {
		return t.Count
	}
	return cmp.Or(t.Count, t.live, t.Pages*t.model.Count/max(1, t.model.Pages))
}

// cost sums the tables with the stored columns. Changes were counted for some days, and views take some seconds.
func (e *estimator) cost(isStored func(*row.Schema, string) bool, days, seconds float64) (*Cost, error) {
	type width struct{ plain, mirrored float64 } // of a row
	widths := map[*table]width{}
	var mirrored, journal float64
	for _, t := range e.bySize {
		w, known := widths[t.model]
		if n := float64(len(t.Rows)); n > 0 {
			rows, plain := t.narrow(isStored)
			size, err := mirror.EstimateSize(e.Mirror, t.Schema, rows, t.indexes)
			if err != nil {
				return nil, fmt.Errorf("encode rows of %s: %w", t.Schema.QualifiedName(), err)
			}
			w = width{plain / n, float64(size) / n}
			widths[t] = w
		} else if !known && t.rows() > 0 { // as in the source
			w = width{t.Bytes / t.rows(), t.Bytes / t.rows()}
		}
		mirrored += t.rows() * w.mirrored
		journal += t.changes*eventBytes + (t.changes+t.updates)*w.plain // an update has two rows
		seconds += t.rows() * (secondsPerRow + w.mirrored*secondsPerByte)
	}
	c := &Cost{MirrorBytes: int64(mirrored), JournalBytes: int64(journal), LoadSeconds: int64(math.Ceil(seconds))}
	if days >= 1 {
		c.JournalBytesPerDay = new(int64(journal / days))
	}
	return c, nil
}

// narrow returns the sample with nulls in the columns that are not stored, and its size.
func (t *table) narrow(isStored func(*row.Schema, string) bool) (rows []row.Row, size float64) {
	var dropped []int
	for i, c := range t.Schema.Columns {
		if !slices.Contains(t.Schema.Key, i) && !isStored(t.Schema, c.Name) {
			dropped = append(dropped, i)
		}
	}
	for _, r := range t.Rows {
		values := r.Values(nil)
		for _, i := range dropped {
			values[i] = row.Value{Kind: row.Null}
		}
		r = row.New(values...)
		rows, size = append(rows, r), size+float64(len(r))
	}
	return rows, size
}
