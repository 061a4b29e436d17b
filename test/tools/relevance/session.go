package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/gobuild"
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

// measure starts the shared services, runs the measurement that the options select, and prints its tables.
func measure(ctx context.Context, o options, out, progress io.Writer) (err error) {
	s := &session{options: o, progress: progress}
	if s.dir, err = os.MkdirTemp("", "lanternist-relevance-"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(s.dir)) }()
	if err := s.buildDaemon(ctx); err != nil {
		return err
	}
	settings := map[string]string{"fsync": "off", "shared_buffers": "1GB", "max_wal_size": "8GB"}
	options := servers.Options{Postgres: &servers.PostgresOptions{Vectors: !o.words, Settings: settings}, Progress: progress}
	if !o.words {
		options.Others = map[string]servers.Starter{"model": devstack.StartModel}
	}
	stack, err := servers.Start(ctx, options)
	if err != nil {
		return fmt.Errorf("start services: %w", err)
	}
	defer func() { err = errors.Join(err, stack.Close()) }()
	s.server = stack.Postgres()
	if o.catalog {
		return s.measureRanks(ctx, out)
	}
	return s.measureJudged(ctx, stack.URL("model"), out)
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

// setup describes the source and the daemon of one engine.
type setup struct {
	table  string
	fill   func(source *pgx.Conn) error // creates the table
	config string                       // further sections
	views  map[string]string
}

// pipeline is a running daemon with its source and its engine.
type pipeline struct {
	*daemon
	source *pgx.Conn
	sink   string // URL
}

// withPipeline gives an engine its own source and daemon, calls use, and stops them.
func (s *session) withPipeline(ctx context.Context, engine string, with setup, use func(pipeline) error) (err error) {
	fmt.Fprintf(s.progress, "%s: loading the documents\n", engine)
	name := strings.ReplaceAll(engine, "-", "_")
	source, err := s.createDatabase(ctx, "source_"+name)
	if err != nil {
		return err
	}
	defer source.Close(context.WithoutCancel(ctx))
	if err := with.fill(source); err != nil {
		return fmt.Errorf("load %s: %w", with.table, err)
	}
	sink, closeSink, err := s.startSink(ctx, engine)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, closeSink()) }()
	config := fmt.Sprintf("source: {url: \"${SOURCE_URL}\", slot: %s, tables: [public.%s]}\n", name, with.table)
	if engine == postgres {
		config += "postgres: {url: \"${SINK_URL}\"}\n"
	} else {
		config += "elasticsearch: {url: \"${SINK_URL}\"}\n"
	}
	d, err := startDaemon(s.daemon, filepath.Join(s.dir, name), config+with.config, with.views,
		"SOURCE_URL="+source.Config().ConnString(), "SINK_URL="+sink)
	if err != nil {
		return err
	}
	defer d.Close()
	if err := use(pipeline{d, source, sink}); err != nil {
		return fmt.Errorf("%w\nthe daemon's log ends:\n%s", err, d.Tail(20))
	}
	return nil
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
	server := &servers.ElasticsearchOptions{}
	if engine != elasticsearch {
		server.Release = engine
	}
	stack, err := servers.Start(ctx, servers.Options{Elasticsearch: server, Progress: s.progress})
	if err != nil {
		return "", nil, fmt.Errorf("start the server: %w", err)
	}
	return stack.Elasticsearch(), stack.Close, nil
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
	return pgx.Connect(ctx, devstack.OnDatabase(s.server, name))
}
