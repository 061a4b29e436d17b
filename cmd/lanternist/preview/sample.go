package preview

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// The sizes that samples aim at.
const (
	samplePages     = 300
	samplePagesMin  = 30
	sampleRows      = 3000
	sampleBytes     = 2 << 20
	sampleDocuments = 200
)

var sampleLimits = Limits{Rows: 200_000, Bytes: 64 << 20, Scan: 50_000, Time: 5 * time.Second}

// Sample has random rows of a table, and the size of the whole table.
type Sample struct {
	Schema       *row.Schema
	Pages, Bytes float64 // only Bytes includes TOAST
	Count        float64 // of rows; 0 if it is not known
	Rows         []row.Row
}

// sampling calls use with a finder in a new snapshot, so that locks are short.
func sampling(ctx context.Context, source cdc.Config, tables map[uint32]*table, use func(*finder) error) error {
	s, err := openSnapshot(ctx, source, sampleLimits.Time)
	if err != nil {
		return err
	}
	defer s.close(ctx)
	if err := s.keep(ctx, "SET LOCAL lock_timeout = '1s'; SET LOCAL jit = off; SELECT setseed(0)"); err != nil {
		return err
	}
	if err := s.checkRights(ctx, tables); err != nil {
		return err
	}
	return use(&finder{snapshot: s, tables: tables, limits: sampleLimits})
}

// Read sets Rows from random pages. It also sets Count, if that is unknown or outdated, or the table is small.
// Besides the key, it reads only the columns that isRead accepts. The others are null.
func (s *Sample) Read(ctx context.Context, source cdc.Config, isRead func(column string) bool) error {
	t := newTable(s.Schema, func(_ uint32, number int16) bool {
		return slices.ContainsFunc(s.Schema.Columns, func(c row.Column) bool { return c.Number == number && isRead(c.Name) })
	})
	pages := func(share float64) string {
		sql := fmt.Sprintf("%s TABLESAMPLE SYSTEM (%g)", t.selectSQL, 100*share)
		if s.Schema.Partitioned { // one seed would select the same pages of each partition
			return sql
		}
		return sql + " REPEATABLE (0)"
	}
	return sampling(ctx, source, map[uint32]*table{s.Schema.OID: t}, func(f *finder) error {
		share := min(1, samplePages/s.Pages)
		var count float64
		if err := f.snapshot.conn.QueryRow(ctx, "SELECT count(*) FROM ("+pages(share)+") s").Scan(&count); err != nil {
			return err
		}
		if count /= share; share == 1 || math.Abs(count-s.Count) > s.Count/4 {
			s.Count = count
		}
		// Whole pages are preferred, because neighbouring rows are compressed together.
		wanted := min(1, sampleRows/s.Count, max(sampleBytes/s.Bytes, 10/s.Count))
		share = min(share, max(wanted, samplePagesMin/s.Pages))
		err := f.snapshot.keep(ctx, fmt.Sprintf("DECLARE sample NO SCROLL CURSOR FOR %s WHERE random() < %g", pages(share), wanted/share))
		for n := 1; err == nil && len(s.Rows) == n-1 && f.bytes < 2*sampleBytes && f.rows < 2*sampleRows; n *= 2 {
			var keys []string
			keys, err = f.read(ctx, t, fmt.Sprintf("FETCH %d FROM sample", n), nil, nil)
			for _, key := range keys {
				s.Rows = append(s.Rows, t.rows[key])
			}
		}
		return err
	})
}

// Documents has random documents of a view.
type Documents struct {
	Sample []views.Document
	Count  float64 // of all documents
	Rough  bool    // the number of groups or of joined rows is a guess
}

// SampleDocuments composes documents for random rows of one root of a view. sampleOf returns the sample of a table. After
// the time enough, one document suffices. Errors contain no values.
func SampleDocuments(ctx context.Context, source cdc.Config, v *views.View, root views.RootIndex, enough time.Time,
	sampleOf func(oid uint32) (*Sample, error),
) (docs Documents, err error) {
	roots, err := sampleOf(root.Index.OID)
	if err != nil || len(roots.Rows) == 0 {
		return docs, err
	}
	err = sampling(ctx, source, tablesOf(v), func(f *finder) error {
		d := &documentSampler{finder: f, Documents: &docs, sampleOf: sampleOf, random: rand.New(rand.NewPCG(0, 0))}
		keys, err := d.rootKeys(ctx, root.Index, roots)
		if err != nil {
			return err
		}
		var failed error // without the id that the composer adds
		c := composer{v, v.Direct(ctx, func(ix mirror.Index, values []byte, visit func([]byte, mirror.Record) error) error {
			keys, err := d.findOrGuess(ctx, ix, values)
			if failed = err; err != nil {
				return err
			}
			return f.tables[ix.OID].visit(keys, visit)
		})}
		tried := 0.0
		for _, i := range d.random.Perm(len(keys)) {
			doc, err := c.byKey([]byte(string(root.Prefix) + keys[i]))
			if err != nil {
				return cmp.Or(failed, ctx.Err(), errors.New("a document cannot be composed; run: lanternist preview "+v.Name()))
			}
			if tried++; doc.Body != nil {
				docs.Sample, f.bytes = append(docs.Sample, views.Document{ID: doc.ID, Body: doc.Body}), f.bytes+len(doc.Body)
			}
			if len(docs.Sample) == sampleDocuments || f.bytes > 4*sampleBytes || f.rows > f.limits.Scan || time.Now().After(enough) {
				break
			}
		}
		docs.Rough = docs.Rough || len(docs.Sample) < sampleDocuments/10 && tried < docs.Count
		docs.Count *= float64(len(docs.Sample)) / tried
		return nil
	})
	return docs, err
}

// documentSampler is the state of SampleDocuments.
type documentSampler struct {
	*finder
	*Documents
	sampleOf func(oid uint32) (*Sample, error)
	random   *rand.Rand
}

// rootKeys returns the distinct entries of a sample in an index, and sets Count to their number in the whole table.
func (d *documentSampler) rootKeys(ctx context.Context, declared mirror.Index, s *Sample) (keys []string, err error) {
	t := d.tables[declared.OID]
	ix, seen, once := t.index(declared), map[string]int{}, 0.0
	for _, r := range s.Rows {
		t.put(r)
		key := string(ix.entry(r))
		switch seen[key]++; seen[key] {
		case 1:
			keys, once = append(keys, key), once+1
		case 2:
			once--
		}
	}
	n := float64(len(s.Rows))
	d.Count = n * float64(len(keys)) / (n - once + once*n/s.Count) // as in ANALYZE
	if d.Rough = !ix.primary && n < s.Count; !d.Rough || declared.Forms != nil || len(ix.columns) == 0 {
		return keys, nil
	}
	// A few pages have too few groups if the rows of a group are stored together.
	plan, err := d.snapshot.explain(ctx, "SELECT DISTINCT "+t.quotedColumns(ix.columns)+" FROM "+t.quotedName()+" t", nil)
	d.Count = max(d.Count, plan.Rows)
	return keys, err
}

// findOrGuess returns the keys of the rows that have some values. If the source would scan too much for them, random rows
// take their place: as many as the table has for each document.
func (d *documentSampler) findOrGuess(ctx context.Context, declared mirror.Index, values []byte) ([]string, error) {
	keys, err := d.keys(ctx, declared, values)
	if _, costly := errors.AsType[scanError](err); !costly {
		return keys, err
	}
	s, err := d.sampleOf(declared.OID)
	if err != nil {
		return nil, err
	}
	d.Rough = true
	n := min(len(s.Rows), int(s.Count/d.Count+d.random.Float64()))
	for _, r := range s.Rows[d.random.IntN(len(s.Rows)-n+1):][:n] {
		keys = append(keys, d.tables[declared.OID].put(r))
	}
	return keys, nil
}
