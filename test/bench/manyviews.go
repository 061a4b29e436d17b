package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// The workload many-views has a schema with tables. Half as many further tables have details of one of these each. The
// command init writes the views: one for each table that is not a list of details.
const (
	manySchema = "bench_many"
	fillMany   = `DO $$ BEGIN
	CREATE SCHEMA bench_many;
	FOR n IN 1..%[1]d LOOP
		EXECUTE format('CREATE TABLE bench_many.thing_%%s (id int PRIMARY KEY, name text NOT NULL)', n);
		EXECUTE format('INSERT INTO bench_many.thing_%%s SELECT i, ''thing '' || i FROM generate_series(1, 10) i', n);
		CONTINUE WHEN n > %[2]d;
		EXECUTE format('CREATE TABLE bench_many.detail_%%s (id int PRIMARY KEY, thing_id int NOT NULL REFERENCES bench_many.thing_%%s, text text)', n, n);
		EXECUTE format('INSERT INTO bench_many.detail_%%s SELECT i, i, ''detail '' || i FROM generate_series(1, 10) i', n);
	END LOOP; END $$`
	// rawIndex is the sample.Sink that connects the workload with its limit. No service has this name.
	rawIndex = "index"
)

func fillManyViews(ctx context.Context, r *round) error {
	return execAll(ctx, r.database.url, fmt.Sprintf(fillMany, r.options.views, r.options.views/2))
}

// measureManyViews measures the daemon from its start until all views can be read. The limit is the time that
// Elasticsearch needs to create the same number of empty indices, one after the other.
func measureManyViews(ctx context.Context, r *round) ([]sample, error) {
	raw, err := r.rawIndices(ctx)
	if err != nil {
		return nil, err
	}
	ready, err := r.startManyViews(ctx)
	return []sample{raw, ready}, err
}

// rawIndices creates empty indices one after the other and removes them.
func (r *round) rawIndices(ctx context.Context) (s sample, err error) {
	prefix := r.prefix + "raw-index-"
	defer func() {
		err = errors.Join(err, deleteIndices(context.WithoutCancel(ctx), r.stack.Elasticsearch(), prefix))
	}()
	create := func(name string) error {
		_, err := fetch(ctx, "create index "+name, http.MethodPut, r.stack.Elasticsearch()+"/"+prefix+name, nil)
		return err
	}
	for n := range 5 { // the first are slower
		if err := create(fmt.Sprint("first-", n)); err != nil {
			return s, err
		}
	}
	began := time.Now()
	for n := range r.options.views {
		if err := create(fmt.Sprint(n)); err != nil {
			return s, err
		}
	}
	s = phase{Seconds: time.Since(began).Seconds(), Operations: r.options.views}.rawSample(rawIndex, "create", 1)
	s.Name, s.About, s.Documents = "raw create index", "empty indices, one by one", 0
	return s, nil
}

func (r *round) startManyViews(ctx context.Context) (s sample, err error) {
	d, err := r.install(ctx, sinkElasticsearch, "many-views", subject{Tables: []string{manySchema + ".*"}})
	if err != nil {
		return s, err
	}
	d.views = r.options.views
	if err := d.initViews(ctx); err != nil {
		return s, err
	}
	defer func() { err = errors.Join(err, d.stop()) }()
	p, err := d.timeStart(ctx, d.views, func(ctx context.Context) error {
		_, err := d.until(ctx, status.live)
		return err
	})
	s = p.sample("many-views", "views, from the daemon's start until all can be read")
	s.Sink, s.Apart = rawIndex, true
	return s, err
}

// live reports whether every view has a live generation.
func (s status) live() bool {
	return s.Ready && !slices.ContainsFunc(s.Projectors, func(p projector) bool { return p.Generation == 0 })
}

// initViews writes the views with the command init, and removes their cache sections.
func (d *daemon) initViews(ctx context.Context) error {
	dir := filepath.Join(d.dir, "init")
	init := exec.CommandContext(ctx, d.binary, "init", "--url", d.database.url, "--tables", manySchema+".*", "--dir", dir)
	if out, err := init.CombinedOutput(); err != nil {
		return fmt.Errorf("lanternist init: %w\n%s", err, out)
	}
	files, err := filepath.Glob(filepath.Join(dir, "views", "*.yaml"))
	if err != nil || len(files) != d.views {
		return errors.Join(fmt.Errorf("init wrote %d views, want %d", len(files), d.views), err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		lines := slices.DeleteFunc(strings.Split(string(text), "\n"), func(line string) bool { return strings.HasPrefix(line, "cache:") })
		if err := os.WriteFile(file, []byte(strings.Join(lines, "\n")), 0o600); err != nil {
			return err
		}
	}
	return d.editConfig("", "[view.yaml]", "[init/views/*.yaml]")
}
