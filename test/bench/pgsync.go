package main

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/devstack/redisstack"
)

var (
	//go:embed peers/pgsync-packages.txt
	pgsyncPackages string
	//go:embed peers/pgsync-nodes.json
	pgsyncNodes string

	// pgsyncSettings differ from PGSync's defaults. README.md has the reasons.
	pgsyncSettings = []string{
		"USE_ASYNC=true", "PG_WORK_MEM=16MB", "ELASTICSEARCH_HTTP_COMPRESS=false", "ELASTICSEARCH_TIMEOUT=120",
		"REDIS_SOCKET_TIMEOUT=600", "GENERAL_LOGGING_LEVEL=WARNING",
	}
)

// pgsyncChangesShare divides -changes for the backlog of joined documents.
const pgsyncChangesShare = 10

// relateOrders adds the foreign keys from which PGSync derives its joins, and the indexes for them.
const relateOrders = `
ALTER TABLE bench_orders ADD FOREIGN KEY (customer_id) REFERENCES bench_customers;
ALTER TABLE bench_order_items ADD FOREIGN KEY (order_id) REFERENCES bench_orders, ADD FOREIGN KEY (product_id) REFERENCES bench_products;
CREATE INDEX ON bench_orders (customer_id);
CREATE INDEX ON bench_order_items (product_id)`

// measurePGSync compares PGSync with the daemon. Both keep the joined orders in Elasticsearch.
func measurePGSync(ctx context.Context, r *round) ([]sample, error) {
	count := r.options.orders
	update := func(ctx context.Context, r *round) (int, error) {
		changes := r.options.changes / pgsyncChangesShare
		// Order 1 is left out, because catchUp waits for it. PGSync reads the source's current rows, so an earlier
		// change of that order would bring the last one with it.
		statement := fmt.Sprintf("UPDATE bench_order_items SET qty = qty + 1 WHERE order_id = 2 + $1 * %d %% %d AND line_no = 1", strideFor(count-1), count-1)
		_, err := r.database.commitEach(ctx, statement, changes)
		return changes, err
	}
	return contest{
		name: "joined", what: orders, sink: sinkElasticsearch, documents: count, keys: count, rate: joinedRate,
		peers: []contender{{name: "PGSync", install: installPGSync}},
		fill: func(ctx context.Context, r *round) error {
			if err := fillOrders(ctx, r); err != nil {
				return err
			}
			// Postgres would spend seconds compiling PGSync's long queries.
			return execAll(ctx, r.database.url, relateOrders, "ALTER DATABASE "+r.database.name+" SET jit = off")
		},
		update: update, backlog: update,
	}.measure(ctx, r)
}

// installPGSync writes PGSync's schema, and lets it create its triggers, its slot and the index.
func installPGSync(ctx context.Context, r *round, c contest) (_ *program, err error) {
	python, err := devstack.InstallOldVirtualenv(ctx, r.stack.Host(), "pgsync", strings.Fields(pgsyncPackages)...)
	if err != nil {
		return nil, err
	}
	index := r.prefix + c.what.Name
	schema := fmt.Sprintf(`[{"database": %q, "index": %q, "nodes": %s}]`, r.database.name, index, pgsyncNodes)
	if err := os.WriteFile(filepath.Join(r.dir, "schema.json"), []byte(schema), 0o600); err != nil {
		return nil, err
	}
	search, stopProxy, err := r.withRootPage(ctx)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			stopProxy()
		}
	}()
	command := func(ctx context.Context, script string, args ...string) *exec.Cmd {
		cmd := exec.CommandContext(ctx, python, filepath.Join(filepath.Dir(python), script), "--config", "schema.json")
		cmd.Args = append(cmd.Args, args...)
		// It does not inherit the environment, in which it would find the settings of other servers.
		cmd.Env = slices.Concat(pgsyncSettings, []string{
			"PG_URL=" + strings.Replace(r.database.url, "postgres://", "postgresql://", 1),
			"ELASTICSEARCH_URL=" + search, "REDIS_URL=" + r.stack.Redis(),
		})
		return cmd
	}
	if err := r.runPeer(command(ctx, "bootstrap")); err != nil {
		return nil, err
	}
	p := r.peer(command(context.WithoutCancel(ctx), "pgsync", "--daemon"), r.place(sinkElasticsearch, c.what))
	p.loaded = func(ctx context.Context) error {
		if err := p.poll(ctx, func() (bool, error) { return hasIndexed(ctx, p.to.at, c.documents) }); err != nil {
			return err
		}
		// PGSync finds the documents of a changed row by a search.
		_, err := fetch(ctx, "refresh "+index, http.MethodPost, p.to.at+"/_refresh", nil)
		return err
	}
	queue := "queue:" + r.database.name + "_" + strings.ReplaceAll(index, "-", "")
	p.end = func() error {
		defer stopProxy()
		return errors.Join(p.killIfRunning(), redisstack.DeleteKeys(context.WithoutCancel(ctx), r.stack.Redis(), queue))
	}
	return p, nil
}

// hasIndexed reports whether the index at a URL has accepted so many documents. It causes no refresh.
func hasIndexed(ctx context.Context, url string, documents int) (bool, error) {
	var stats struct {
		All struct {
			Primaries struct {
				Indexing struct {
					Total int `json:"index_total"`
				}
			}
		} `json:"_all"`
	}
	_, err := fetchJSON(ctx, "count documents", url+"/_stats/indexing?filter_path=_all.primaries.indexing.index_total", &stats)
	return stats.All.Primaries.Indexing.Total >= documents, err
}
