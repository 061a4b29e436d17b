package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
)

// axis is a property of the work that grows from line to line.
type axis struct {
	name   string // also the name of the plot's file
	title  string
	across string // unit of the property
	up     string // unit of the value
	value  func(line) float64
}

// axes are all properties. The plots show CPU time, because other work on the machine changes it least.
var axes = []axis{
	{"views", "More views of the table that changes", "views", "CPU seconds per 100,000 changes", func(l line) float64 { return l.CPU }},
	{"rows", "A larger table", "rows", "CPU seconds per 100,000 changes", func(l line) float64 { return l.CPU }},
	{"fan-out", "Rows that are in more documents", "documents that a changed row is in", "CPU seconds per 100,000 documents", func(l line) float64 { return l.CPU }},
	{"size", "Larger documents", "bytes of a document", "MiB of documents per CPU second", func(l line) float64 {
		return l.Across / (1 << 20) * 100_000 / l.CPU
	}},
}

// grown is the work at one point of an axis.
type grown struct {
	axis    string
	at      int
	what    subject
	fill    []string
	change  string // changes one row; $1 is 0, 1, 2 …
	changes int
	// documents is how many documents change with each row. Default 1.
	documents int
}

// growths returns all points of the axes except views. Their sizes depend on -rows: the largest table has ten times as
// many.
func growths(rows int) []grown {
	var all []grown
	changes := max(rows/5, 100)
	for _, n := range []int{rows / 10, rows, rows * 10} {
		table := fmt.Sprintf("bench_rows_%d", n)
		all = append(all, grown{
			axis: "rows", at: n, what: itemsOf(fmt.Sprintf("rows_%d", n), "public."+table), changes: min(changes, n),
			fill: []string{"CREATE TABLE " + table + " (LIKE bench_items INCLUDING ALL)", fmt.Sprintf(`INSERT INTO %s SELECT n, n, 'new', 1, bench_note(n), now()
				FROM generate_series(1, %d::bigint) AS n`, table, n)},
			// By a stride through the whole table, so that neighbours in the log are not neighbours in it.
			change: fmt.Sprintf("UPDATE %s SET status = 'paid' WHERE id = 1 + $1 * %d %% %d", table, strideFor(n), n),
		})
	}
	for _, size := range []int{100, 1_000, 10_000, 100_000} {
		table, n := fmt.Sprintf("bench_size_%d", size), min(changes, max(20, changes*1_000/size))
		all = append(all, grown{
			axis: "size", at: size, changes: n,
			what: subject{Name: fmt.Sprintf("size_%d", size), Tables: []string{"public." + table}, View: fmt.Sprintf("view: size_%d\nfrom: public.%s\nfields: {id: , text: }\n", size, table), Cache: "{}"},
			fill: []string{fmt.Sprintf("CREATE TABLE %s (id bigint PRIMARY KEY, text text NOT NULL)", table),
				fmt.Sprintf("INSERT INTO %s SELECT n, repeat('x', %d) FROM generate_series(1, %d) AS n", table, size, n)},
			change: fmt.Sprintf("UPDATE %s SET text = repeat('y', %d) WHERE id = 1 + $1", table, size),
		})
	}
	for _, fan := range []int{1, 10, 100, 1_000} {
		name := fmt.Sprintf("fan_%d", fan)
		n := max(changes/fan, 1)
		all = append(all, grown{
			axis: "fan-out", at: fan, changes: n, documents: fan,
			what: subject{
				Name: name, Tables: []string{"public.bench_" + name, "public.bench_" + name + "_parents"}, Cache: "{}",
				View: fmt.Sprintf("view: %[1]s\nfrom: public.bench_%[1]s\nfields:\n  id:\n  parent: {one: public.bench_%[1]s_parents, on: {id: parent_id}, fields: {name: }}\n", name),
			},
			fill: []string{
				fmt.Sprintf("CREATE TABLE bench_%[1]s_parents (id bigint PRIMARY KEY, name text NOT NULL); CREATE TABLE bench_%[1]s (id bigint PRIMARY KEY, parent_id bigint NOT NULL)", name),
				fmt.Sprintf("INSERT INTO bench_%s_parents SELECT n, 'a name' FROM generate_series(0, %d) AS n", name, n-1),
				fmt.Sprintf("INSERT INTO bench_%s SELECT n, n / %d FROM generate_series(0, %d) AS n", name, fan, n*fan-1),
			},
			change: fmt.Sprintf("UPDATE bench_%s_parents SET name = 'another' WHERE id = $1", name),
		})
	}
	return all
}

// measureGrowth measures the cost of a change as tables, documents and fan-out grow. The sink drops the documents.
func measureGrowth(ctx context.Context, r *round) ([]sample, error) {
	var samples []sample
	for _, g := range growths(r.options.rows) {
		s, err := r.grow(ctx, g)
		if err != nil {
			return samples, fmt.Errorf("%s %d: %w", g.axis, g.at, err)
		}
		samples = append(samples, s)
	}
	return samples, nil
}

// grow fills and loads the tables and builds the view. Then it commits the changes while nothing reads them, and
// measures until they are applied.
func (r *round) grow(ctx context.Context, g grown) (s sample, err error) {
	t := task{Source: r.database.url, Slot: r.slot(g.what.Name), Dir: filepath.Join(r.dir, g.what.Name), Subject: g.what, Views: 1}
	for _, table := range g.what.Tables {
		g.fill = append(g.fill, "ALTER PUBLICATION "+publication+" ADD TABLE "+table, "VACUUM (FREEZE, ANALYZE) "+table)
	}
	if err := execAll(ctx, t.Source, g.fill...); err != nil {
		return s, err
	}
	if _, err := r.worker(ctx, "journal-load", t); err != nil {
		return s, err
	}
	if t.Mark, err = r.database.commitEach(ctx, g.change, g.changes); err != nil {
		return s, err
	}
	report, err := r.worker(ctx, "views", t)
	if err != nil {
		return s, err
	}
	p := report.Phases[0]
	p.Operations = g.changes * max(g.documents, 1)
	s = p.sample(fmt.Sprintf("%s %s", g.axis, thousands(float64(g.at))), "to nowhere")
	s.Axis, s.Across, s.Apart = g.axis, float64(g.at), true
	return s, os.RemoveAll(t.Dir)
}
