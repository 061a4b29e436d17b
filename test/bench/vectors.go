package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/embedtest"
	"github.com/lanternist/lanternist/views/embedding"
)

const (
	vectorDimensions = 384
	embeddingSection = `embedding: {embedder: hashes, document: "{name}\n{description}"}` + "\n"
	// rowsPerEmbedded is the ratio of -rows to the number of products with vectors.
	rowsPerEmbedded = 10
)

// measureVectors measures the writes of a view with vectors. Their limits are those of the same view without.
func measureVectors(ctx context.Context, r *round) (samples []sample, err error) {
	stack, err := servers.Start(ctx, servers.Options{
		Postgres: &servers.PostgresOptions{Vectors: true, Settings: postgresSettings}, Dir: r.options.dir,
	})
	if err != nil {
		return nil, fmt.Errorf("start Postgres with pgvector: %w", err)
	}
	defer func() { err = errors.Join(err, stack.Close()) }()
	if err := execAll(ctx, stack.Postgres(), "CREATE EXTENSION vector"); err != nil {
		return nil, err
	}
	for _, sink := range searchSinks {
		limits, err := r.writeProducts(ctx, sink, stack.Postgres(), nil)
		if err != nil {
			return nil, fmt.Errorf("%s without vectors: %w", sink, err)
		}
		model := newHashEmbedder()
		own, err := r.writeProducts(ctx, sink, stack.Postgres(), model)
		model.server.Close()
		if err != nil {
			return nil, fmt.Errorf("%s with vectors: %w", sink, err)
		}
		for i := range limits {
			samples = append(samples, pair("words", limits[i], own[i])...)
		}
		samples = append(samples, own[len(limits):]...)
	}
	return samples, nil
}

// productsDaemon is a daemon with one view of its own table of products.
type productsDaemon struct {
	*daemon
	what  subject
	table string
	count int
	model *hashEmbedder // nil if the view has no vectors
	conn  *pgx.Conn     // to the source
}

// writeProducts measures a load, a change of all prices and a change of all texts. With a model, it then measures
// tokens and stops the model.
func (r *round) writeProducts(ctx context.Context, sink, viewsURL string, model *hashEmbedder) (samples []sample, err error) {
	kind, sections := "words", textSection
	if model != nil {
		kind, sections = "vectors", textSection+embeddingSection
	}
	name := kind + "_" + sink
	d := &productsDaemon{table: "bench_" + name, count: max(1, r.options.rows/rowsPerEmbedded), model: model}
	d.what = productsOf(name, d.table, sections)
	if err := d.installIn(ctx, r, sink, viewsURL); err != nil {
		return nil, err
	}
	if d.conn, err = pgx.Connect(ctx, r.database.url); err != nil {
		return nil, err
	}
	defer d.conn.Close(context.WithoutCancel(ctx))
	began := time.Now()
	if err := d.startReady(ctx); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, d.stop()) }()
	for _, step := range []struct {
		name, about, change string
		embeds              bool
	}{
		{"load", "documents, from the daemon's start until all can be searched", "", true},
		{"prices", "changes of prices, until all can be searched", "price = price + 1", false},
		{"texts", "changes of names, until all can be searched", "name = name || ' new'", true},
	} {
		p, err := d.write(ctx, step.change, began)
		if err == nil && model != nil {
			err = model.check(step.embeds, d.count)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", step.name, err)
		}
		samples = append(samples, p.sample(kind+" "+step.name+" "+sink, step.about))
	}
	if model == nil {
		return samples, nil
	}
	tokens, err := d.measureTokens(ctx)
	return append(samples, tokens...), err
}

// installIn creates the table and the configuration.
func (d *productsDaemon) installIn(ctx context.Context, r *round, sink, viewsURL string) (err error) {
	if err := r.database.createProducts(ctx, d.table, d.count); err != nil {
		return err
	}
	if d.daemon, err = r.install(ctx, sink, d.what.Name, d.what); err != nil {
		return err
	}
	d.env = []string{"VIEWS_URL=" + viewsURL}
	if d.model == nil {
		return nil
	}
	return d.editConfig(fmt.Sprintf("embedders:\n  hashes: {url: %q, model: %s, dimensions: %d}\n",
		d.model.server.URL, embedtest.Model, vectorDimensions))
}

// write changes all products in one transaction. It measures from the commit until a search sees them, with their
// vectors. Without a change, it measures from the daemon's start.
func (d *productsDaemon) write(ctx context.Context, change string, started time.Time) (p phase, err error) {
	watch := stopwatch{pid: d.process.PID(), began: started}
	if change != "" {
		if _, err := d.conn.Exec(ctx, "UPDATE "+d.table+" SET "+change); err != nil {
			return p, err
		}
		if watch, err = d.watch(); err != nil {
			return p, err
		}
	}
	url, err := d.urlAfterCommit(ctx, "search")
	if err != nil {
		return p, err
	}
	url += "&size=1&single_page=true&text=" + rareWord(1)
	if d.model != nil {
		url += "&meaning=0.5&vectors=wait"
	}
	for {
		body, code, err := get(ctx, url)
		if err == nil && code == http.StatusGatewayTimeout {
			continue
		}
		var answer struct{ Pending int }
		if err != nil || code != http.StatusOK || json.Unmarshal(body, &answer) != nil || answer.Pending > 0 {
			return p, refused("wait for all documents", body, code, err)
		}
		return watch.stop(d.count)
	}
}

// urlAfterCommit returns the URL of a path below the view, with a token for everything that is committed.
func (d *productsDaemon) urlAfterCommit(ctx context.Context, path string) (string, error) {
	var token string
	err := d.conn.QueryRow(ctx, "SELECT pg_current_wal_flush_lsn()::text").Scan(&token)
	return fmt.Sprintf("%s/v1/views/%s/%s?wait=20s&after=%s", d.base, d.what.Name, path, token), err
}

// measureTokens measures reads of own writes while the model runs, and after it has stopped.
func (d *productsDaemon) measureTokens(ctx context.Context) ([]sample, error) {
	running, err := d.readOwnNames(ctx, "running")
	if err != nil {
		return nil, err
	}
	d.model.server.Close()
	stopped, err := d.readOwnNames(ctx, "stopped")
	if err != nil {
		return nil, err
	}
	name := "vectors token " + d.sink
	return pair("running", running.sample(name, "one client reads its own change of a name; the embedder running"),
		stopped.sample(name+", stopped", "the same; the embedder stopped")), nil
}

// readOwnNames changes names, and reads each document directly afterwards. Only the read is measured.
func (d *productsDaemon) readOwnNames(ctx context.Context, stretch string) (phase, error) {
	return d.ask(ctx, 1, func(ctx context.Context, n int) (time.Duration, error) {
		id, mark := 1+n%d.count, fmt.Sprintf("%s %d.", stretch, n)
		if _, err := d.conn.Exec(ctx, d.what.Change, id, mark); err != nil {
			return 0, err
		}
		url, err := d.urlAfterCommit(ctx, fmt.Sprint(id))
		if err != nil {
			return 0, err
		}
		return timed(func() error {
			answer, code, err := get(ctx, url+"&wait_for=sink")
			if err != nil || code != http.StatusOK || !strings.Contains(string(answer), mark) {
				return refused(fmt.Sprintf("read product %d with %q", id, mark), answer, code, err)
			}
			return nil
		})
	})
}

// hashEmbedder serves the vectors of package embedtest, whose own server needs a test.
type hashEmbedder struct {
	server *httptest.Server
	texts  atomic.Int64 // of documents, since the last check
}

func newHashEmbedder() *hashEmbedder {
	e := &hashEmbedder{}
	e.server = httptest.NewServer(e)
	return e
}

func (e *hashEmbedder) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var request struct{ Input []string }
	if err := json.NewDecoder(r.Body).Decode(&request); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	body := []byte(`{"data":[`)
	for i, text := range request.Input {
		if i > 0 {
			body = append(body, ',')
		}
		body = fmt.Appendf(body, `{"index":%d,"embedding":`, i)
		body = append(embedding.AppendValues(body, embedtest.Vector(text, vectorDimensions)), '}')
		if strings.Contains(text, "\n") { // queries and probes have one line
			e.texts.Add(1)
		}
	}
	w.Header().Set("Content-Type", "application/json")
	w.Write(append(body, "]}"...))
}

// check returns an error unless all documents were embedded since the last call, or none.
func (e *hashEmbedder) check(all bool, documents int) error {
	switch n := int(e.texts.Swap(0)); {
	case all && n < documents:
		return fmt.Errorf("only %d of %d documents were embedded", n, documents)
	case !all && n > 0:
		return fmt.Errorf("%d documents were embedded although no text has changed", n)
	}
	return nil
}
