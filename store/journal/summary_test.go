package journal

import (
	"fmt"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// Summaries returns the number of summaries in memory, and their bytes.
func (j *Journal) Summaries() (count, bytes int) { return len(j.summaries), j.summarized }

func TestOldestSummariesAreDropped(t *testing.T) {
	j, hashes := &Journal{}, make([]uint64, 1<<20)
	for sequence := uint64(1); sequence <= 30; sequence++ {
		m := newSummarizer(sequence, 0)
		m.Last, m.hashes = sequence, hashes
		j.keep(m)
	}
	if count, bytes := j.Summaries(); bytes > summariesBytes || count < 20 || j.summaries[count-1].Last != 30 {
		t.Errorf("%d summaries of %d bytes", count, bytes)
	}
}

// BenchmarkSummarize measures what summaries add to an append, for updates of rows with eight columns.
func BenchmarkSummarize(b *testing.B) {
	schema := &row.Schema{ID: 1, Key: []int{0}}
	for _, class := range []row.Class{row.Int, row.Int, row.Int, row.String, row.String, row.Numeric, row.TimestampTZ, row.String} {
		schema.Columns = append(schema.Columns, row.Column{Type: row.Type{Class: class}})
	}
	p := transaction(1, 0)
	for i := range 5000 {
		with := func(status string) row.Row {
			return text(fmt.Sprint(1000000+i), fmt.Sprint(i*7), fmt.Sprint(i*11), status, "DE", "123.45", "2026-03-01 12:00:00.123456+00", fmt.Sprint("a note about order ", i))
		}
		p.Events = append(p.Events, event.Event{Transaction: &p.Transaction, Op: event.Update, Schema: schema, Before: with("new"), BeforeComplete: true, After: with("paid")})
	}
	j, batch := &Journal{}, &Batch{Parts: []Part{p}, header: header{events: 5000}}
	for b.Loop() {
		batch.Sequence++
		j.summarize(batch, 0)
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*5000), "ns/event")
	b.ReportMetric(float64(j.summaries[0].memory())/5000, "bytes/event")
}
