package main

import (
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/base/gobuild"
	"github.com/lanternist/lanternist/internal/testing/devstack"
)

// session has everything that the engines share.
type session struct {
	options
	dir      string
	server   string // URL of Postgres
	embedder *embedder
	modelURL string // at which embedder answers
	progress io.Writer
}

// measure starts the services, and runs the methods on one engine after the other.
func measure(ctx context.Context, o options, progress io.Writer) (_ results, err error) {
	s := &session{options: o, progress: progress}
	if s.dir, err = os.MkdirTemp("", "lanternist-relevance-"); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(s.dir)) }()
	if err := s.buildDaemon(ctx); err != nil {
		return nil, err
	}
	stack, err := devstack.Start(ctx, devstack.Options{
		Postgres: &devstack.PostgresOptions{Vectors: !o.words, Settings: map[string]string{"fsync": "off"}},
		Model:    !o.words, Progress: progress,
	})
	if err != nil {
		return nil, fmt.Errorf("start services: %w", err)
	}
	defer func() { err = errors.Join(err, stack.Close()) }()
	s.server = stack.Postgres()
	if !o.words {
		if s.embedder, err = openEmbedder(stack.Model()); err != nil {
			return nil, err
		}
		defer func() { err = errors.Join(err, s.embedder.close()) }()
		front := httptest.NewServer(s.embedder)
		defer front.Close()
		s.modelURL = front.URL
	}
	all := results{}
	for _, engine := range o.engines {
		if all[engine], err = s.measureEngine(ctx, engine); err != nil {
			return nil, fmt.Errorf("%s: %w", engine, err)
		}
	}
	return all, nil
}

func (s *session) buildDaemon(ctx context.Context) error {
	if s.daemon != "" {
		return nil
	}
	s.daemon = filepath.Join(s.dir, "lanternist")
	build := gobuild.Command(ctx, "github.com/lanternist/lanternist/cmd/lanternist", s.daemon)
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build the daemon: %w\n%s", err, out)
	}
	return nil
}

// measureEngine gives an engine its own source and daemon, and returns the result of each method by name.
func (s *session) measureEngine(ctx context.Context, engine string) (_ map[string]result, err error) {
	fmt.Fprintf(s.progress, "%s: loading the documents\n", engine)
	name := strings.ReplaceAll(engine, "-", "_")
	source, err := s.createDatabase(ctx, "source_"+name)
	if err != nil {
		return nil, err
	}
	defer source.Close(context.WithoutCancel(ctx))
	if err := loadDocuments(ctx, source, filepath.Join(s.data, documentsFile)); err != nil {
		return nil, fmt.Errorf("load %s: %w", documentsFile, err)
	}
	sink, closeSink, err := s.startSink(ctx, engine)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, closeSink()) }()
	config := fmt.Sprintf("source: {url: \"${SOURCE_URL}\", slot: %s, tables: [public.papers]}\n", name)
	if engine == postgres {
		config += "postgres: {url: \"${SINK_URL}\"}\n"
	} else {
		config += "elasticsearch: {url: \"${SINK_URL}\"}\n"
	}
	if !s.words {
		config += embedders(s.modelURL)
		defer s.embedder.stopped.Store(false)
	}
	views := map[string]string{}
	for _, m := range s.methodsOf(engine) {
		views[m.view] = definition(m.view, engine)
	}
	d, err := startDaemon(ctx, s.daemon, filepath.Join(s.dir, name), config, views,
		"SOURCE_URL="+source.Config().ConnString(), "SINK_URL="+sink)
	if err != nil {
		return nil, err
	}
	defer d.stop()
	all := map[string]result{}
	for _, m := range s.methodsOf(engine) {
		r, err := s.measureMethod(ctx, d, source, m)
		if err != nil {
			return nil, fmt.Errorf("%s: %w\n%s", m.name, err, d.logEnd())
		}
		fmt.Fprintf(s.progress, "%s: %s: %.3f\n", engine, m.name, r.score)
		all[m.name] = r
	}
	return all, nil
}

// startSink returns the URL of an engine, and the function that stops its server.
func (s *session) startSink(ctx context.Context, engine string) (address string, stop func() error, err error) {
	if engine == postgres {
		conn, err := s.createDatabase(ctx, "views")
		if err != nil {
			return "", nil, err
		}
		defer conn.Close(context.WithoutCancel(ctx))
		if !s.words {
			_, err = conn.Exec(ctx, "CREATE EXTENSION vector")
		}
		return conn.Config().ConnString(), func() error { return nil }, err
	}
	// The daemon would leave its indices in a cluster that the variable names.
	if err := os.Unsetenv("LANTERNIST_ELASTICSEARCH_URL"); err != nil {
		return "", nil, err
	}
	server := &devstack.ElasticsearchOptions{}
	if engine != "elasticsearch" {
		server.Release = engine
	}
	stack, err := devstack.Start(ctx, devstack.Options{Elasticsearch: server, Progress: s.progress})
	if err != nil {
		return "", nil, fmt.Errorf("start the server: %w", err)
	}
	return stack.Elasticsearch(), stack.Close, nil
}

// measureMethod waits until the method's view is in the state that the method needs, and scores it.
func (s *session) measureMethod(ctx context.Context, d *daemon, source *pgx.Conn, m method) (result, error) {
	pending := 0
	if m.pending {
		// A space changes the text for the model, but no word.
		s.embedder.stopped.Store(true)
		tag, err := source.Exec(ctx, `UPDATE papers SET title = title || ' ' WHERE id IN
			(SELECT id FROM (SELECT id, row_number() OVER (ORDER BY id) AS n FROM papers) AS numbered WHERE n % 5 = 0)`)
		if err != nil {
			return result{}, fmt.Errorf("change documents: %w", err)
		}
		pending = int(tag.RowsAffected())
	}
	var token string
	if err := source.QueryRow(ctx, "SELECT pg_current_wal_flush_lsn()::text").Scan(&token); err != nil {
		return result{}, fmt.Errorf("read the position: %w", err)
	}
	query := url.Values{"after": {token}}
	if m.view == viewMeaning {
		query.Set("text", "anything")
		query.Set("meaning", "0.5")
	}
	if err := d.await(ctx, m.view, query, pending, s.progress); err != nil {
		return result{}, err
	}
	return s.score(ctx, d.base, m, pending)
}

// createDatabase creates a database and connects to it.
func (s *session) createDatabase(ctx context.Context, name string) (*pgx.Conn, error) {
	admin, err := pgx.Connect(ctx, s.server)
	if err != nil {
		return nil, err
	}
	defer admin.Close(context.WithoutCancel(ctx))
	if _, err := admin.Exec(ctx, "CREATE DATABASE "+name); err != nil {
		return nil, fmt.Errorf("create database %s: %w", name, err)
	}
	u, err := url.Parse(s.server)
	if err != nil {
		return nil, err
	}
	u.Path = name
	return pgx.Connect(ctx, u.String())
}

// loadDocuments creates the table papers with the rows of a file.
func loadDocuments(ctx context.Context, conn *pgx.Conn, path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	rows, err := gzip.NewReader(file)
	if err != nil {
		return err
	}
	if _, err := conn.Exec(ctx, "CREATE TABLE papers (id bigint PRIMARY KEY, title text, abstract text)"); err != nil {
		return err
	}
	_, err = conn.PgConn().CopyFrom(ctx, rows, "COPY papers FROM STDIN (FORMAT csv, HEADER, FORCE_NOT_NULL (title, abstract))")
	return err
}
