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

	"github.com/jackc/pgx/v5"
)

// measureJudged runs the methods on one engine after the other. model is the URL of the embedding model.
func (s *session) measureJudged(ctx context.Context, model string, out io.Writer) (err error) {
	if !s.words {
		if s.embedder, err = openEmbedder(model); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, s.embedder.close()) }()
		front := httptest.NewServer(s.embedder)
		defer front.Close()
		s.modelURL = front.URL
	}
	all := results{}
	for _, engine := range s.engines {
		if all[engine], err = s.measureEngine(ctx, engine); err != nil {
			return fmt.Errorf("%s: %w", engine, err)
		}
	}
	return all.print(out, s.options)
}

// measureEngine returns the result of each method by name.
func (s *session) measureEngine(ctx context.Context, engine string) (map[string]result, error) {
	with := setup{table: "papers", views: map[string]string{}, fill: func(source *pgx.Conn) error {
		return loadDocuments(ctx, source, filepath.Join(s.data, documentsFile))
	}}
	if !s.words {
		with.config = embedders(s.modelURL)
		defer s.embedder.stopped.Store(false)
	}
	for _, m := range s.methodsOf(engine) {
		with.views[m.view] = definition(m.view, engine)
	}
	all := map[string]result{}
	return all, s.withPipeline(ctx, engine, with, func(p pipeline) error {
		for _, m := range s.methodsOf(engine) {
			r, err := s.measureMethod(ctx, p.daemon, p.source, m)
			if err != nil {
				return fmt.Errorf("%s: %w", m.name, err)
			}
			fmt.Fprintf(s.progress, "%s: %s: %.3f\n", engine, m.name, r.score)
			all[m.name] = r
		}
		return nil
	})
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
