package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"
)

const (
	lineOtherViews = "other-views"
	otherViewsRate = 100  // transactions per second
	otherViewsMost = 50   // views, unless -views is less
	otherViewsRows = 1000 // of each table, unless -rows is less
)

// createPairs creates a schema with pairs of tables, and adds them to the publication.
const createPairs = `DO $$ BEGIN
	CREATE SCHEMA %[1]s;
	FOR n IN 1..%[2]d LOOP
		EXECUTE format('CREATE TABLE %[1]s.owner_%%s (id int PRIMARY KEY, name text NOT NULL)', n);
		EXECUTE format('CREATE TABLE %[1]s.thing_%%s (id int PRIMARY KEY, owner_id int NOT NULL, name text NOT NULL)', n);
		EXECUTE format('INSERT INTO %[1]s.owner_%%s SELECT i, ''owner '' || i FROM generate_series(1, %[3]d) i', n);
		EXECUTE format('INSERT INTO %[1]s.thing_%%s SELECT i, i, ''thing '' || i FROM generate_series(1, %[3]d) i', n);
		EXECUTE format('ALTER PUBLICATION %[4]s ADD TABLE %[1]s.owner_%%s, %[1]s.thing_%%s', n, n);
	END LOOP; END $$`

// thingsOf returns the view of the n-th pair of tables of a schema.
func thingsOf(schema string, n int) subject {
	name, things, owners := fmt.Sprintf("%s_%d", schema, n), fmt.Sprintf("%s.thing_%d", schema, n), fmt.Sprintf("%s.owner_%d", schema, n)
	return subject{
		Name: name, Tables: []string{things, owners},
		View: fmt.Sprintf("view: %s\nfrom: %s\nfields:\n  id:\n  name:\n  owner: {one: %s, on: {id: owner_id}, fields: {name: }}\n", name, things, owners),
		Truth: fmt.Sprintf(`SELECT t.id::text, jsonb_build_object('id', t.id, 'name', t.name, 'owner', jsonb_build_object('name', o.name))::text
			FROM %s t JOIN %s o ON o.id = t.owner_id ORDER BY t.id::text COLLATE "C"`, things, owners),
		Change: "UPDATE " + things + " SET name = $2 WHERE id = $1",
	}
}

// measureOtherViews measures the daemon's CPU time for a change that one view shows, among many views of other tables.
// The limit is the same with a tenth of the views.
func measureOtherViews(ctx context.Context, r *round) ([]sample, error) {
	most := min(otherViewsMost, r.options.views)
	var samples []sample
	for _, views := range []int{max(1, most/10), most} {
		p, err := r.changeOneView(ctx, views)
		if err != nil {
			return nil, fmt.Errorf("%d views: %w", views, err)
		}
		s := p.sample(fmt.Sprint("one view of ", views), fmt.Sprintf("joined views in Postgres; %d changes a second of one", otherViewsRate))
		s.Sink, s.Apart, s.ByCPU = lineOtherViews, true, true
		samples = append(samples, s)
	}
	samples[0].Limit = "few views"
	return samples, nil
}

// changeOneView runs a daemon with a number of views, and measures it while the root table of the first one changes.
func (r *round) changeOneView(ctx context.Context, views int) (p phase, err error) {
	schema, rows := fmt.Sprint("bench_of_", views), min(otherViewsRows, r.options.rows)
	if err := execAll(ctx, r.database.url, fmt.Sprintf(createPairs, schema, views, rows, publication)); err != nil {
		return p, err
	}
	d, err := r.installPairs(ctx, schema, views)
	if err != nil {
		return p, err
	}
	if err := d.start(ctx); err != nil {
		return p, err
	}
	defer func() { err = errors.Join(err, d.stop()) }()
	if _, err := d.until(ctx, status.live); err != nil {
		return p, err
	}
	changed := thingsOf(schema, 1)
	t := traffic{rate: otherViewsRate, count: r.options.transactions(otherViewsRate), commit: func(ctx context.Context, conn *pgx.Conn, n int) error {
		_, err := conn.Exec(ctx, changed.Change, 1+n%rows, fmt.Sprint("change ", n))
		return err
	}}
	p, err = d.timeWork(t.count, func() error {
		_, _, err := t.run(ctx, r.database.url)
		return err
	})
	if err != nil {
		return p, err
	}
	return p, errors.Join(d.awaitDocuments(ctx, changed), d.awaitDocuments(ctx, thingsOf(schema, views)), d.awaitAllViews(ctx))
}

// installPairs writes the configuration for one view of each pair of tables.
func (r *round) installPairs(ctx context.Context, schema string, views int) (*daemon, error) {
	d, err := r.install(ctx, sinkPostgres, fmt.Sprint(lineOtherViews, "-", views), subject{Tables: []string{schema + ".*"}})
	if err != nil {
		return nil, err
	}
	d.views = views
	for n := 1; n <= views; n++ {
		if err := d.writeView(fmt.Sprintf("view-%d.yaml", n), thingsOf(schema, n).in(sinkPostgres)); err != nil {
			return nil, err
		}
	}
	return d, d.editConfig("", "[view.yaml]", "[view-*.yaml]")
}

// awaitAllViews waits until the watermarks of all views have passed everything that was committed.
func (d *daemon) awaitAllViews(ctx context.Context) error {
	mark, err := d.database.commitEach(ctx, "SELECT $1", 0)
	if err != nil {
		return err
	}
	_, err = d.until(ctx, func(s status) bool {
		return !slices.ContainsFunc(s.Projectors, func(p projector) bool { return p.LSN < position(mark) })
	})
	return err
}
