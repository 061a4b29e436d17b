package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/projectors/sink"
)

// Kinds of raw bulk requests.
const (
	bulkNew     = "new"     // into an empty index, so most documents are new
	bulkReplace = "replace" // again into the same index, so each document replaces one
)

// bulkBytes is the approximate size of a bulk request.
const bulkBytes = 2 << 20

// measureRawBulk writes the backlog's documents directly to Elasticsearch.
func measureRawBulk(ctx context.Context, r *round) ([]sample, error) {
	return r.rawBulk(ctx, sinkElasticsearch, items, r.backlog.changes)
}

// rawBulk writes documents directly into an index that has the daemon's settings. limit is the sample.Sink that
// connects the samples with the workloads whose limit they are.
func (r *round) rawBulk(ctx context.Context, limit string, what subject, operations int) ([]sample, error) {
	best := map[string]sample{}
	for _, writers := range rawWriters {
		report, err := r.worker(ctx, "bulk", task{
			Source: r.database.url, Elasticsearch: r.stack.Elasticsearch(), Prefix: fmt.Sprintf("%sraw-%d-", r.prefix, writers),
			Operations: operations, Writers: writers, Subject: what,
		})
		if err != nil {
			return nil, err
		}
		for _, p := range report.Phases {
			best[p.Name] = faster(best[p.Name], p.rawSample(limit, p.Name, writers))
		}
	}
	return []sample{best[bulkNew], best[bulkReplace]}, nil
}

// writeBulk writes documents by bulk requests into a new index, and removes the index at the end. It writes them a
// second time unless the task is only for new documents.
func writeBulk(ctx context.Context, t task) (r report, err error) {
	documents, err := loadDocuments(ctx, t.Source, t.Subject.Truth)
	if err != nil {
		return r, err
	}
	if err := createIndex(ctx, t); err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, deleteIndices(context.WithoutCancel(ctx), t.Elasticsearch, t.Prefix)) }()
	todo, version := operations(documents, t.Operations), 0
	for _, kind := range []string{bulkNew, bulkReplace} {
		bodies := bulkBodies(todo, version)
		version += len(todo)
		p, err := sendBulks(ctx, t, kind, bodies, len(todo))
		if err != nil {
			return r, err
		}
		r.Phases = append(r.Phases, p)
		if kind == t.Kind {
			break
		}
	}
	return r, nil
}

// createIndex creates an index with the mapping and the settings of the view's index, in the state of a live one.
func createIndex(ctx context.Context, t task) error {
	_, client, err := openIndex(ctx, t)
	if err != nil {
		return err
	}
	return client.Close(ctx)
}

// openIndex is createIndex for callers that write to the index as the daemon does. They must close the client.
func openIndex(ctx context.Context, t task) (sink.Generation, *search.Client, error) {
	tables, err := catalog(ctx, t.Source, t.Subject.Tables...)
	if err != nil {
		return nil, nil, err
	}
	view, err := t.Subject.compile(sinkElasticsearch, tables)
	if err != nil {
		return nil, nil, err
	}
	client, err := search.NewClient(search.Config{URLs: []string{t.Elasticsearch}, Prefix: t.Prefix})
	if err != nil {
		return nil, nil, err
	}
	store := client.Store(view)
	generation, err := store.Create(ctx, sink.Info{Number: 1})
	if err == nil {
		err = store.Promote(ctx, 1)
	}
	if err != nil {
		return nil, nil, errors.Join(err, client.Close(ctx))
	}
	return generation, client, nil
}

// bulkBodies returns the bodies of bulk requests. The documents have versions, as from the daemon.
func bulkBodies(documents []document, version int) [][]byte {
	var bodies [][]byte
	var body []byte
	for i, d := range documents {
		body = fmt.Appendf(body, `{"index":{"_id":%q,"version":%d,"version_type":"external_gte"}}`+"\n", d.id, version+i+1)
		body = append(append(body, d.body...), '\n')
		if len(body) >= bulkBytes || i == len(documents)-1 {
			bodies, body = append(bodies, body), make([]byte, 0, len(body))
		}
	}
	return bodies
}

// sendBulks sends requests from several writers.
func sendBulks(ctx context.Context, t task, kind string, bodies [][]byte, operations int) (phase, error) {
	index := t.Elasticsearch + "/" + t.Prefix + t.Subject.Name
	p, err := timeWriters(ctx, t.Writers, len(bodies), operations, func(ctx context.Context, _, i int) error {
		return postBulk(ctx, index, bodies[i])
	})
	p.Name = kind
	return p, err
}

func postBulk(ctx context.Context, index string, body []byte) error {
	answer, code, err := exchange(ctx, http.MethodPost, index+"/_bulk?filter_path=errors,items.*.error.type", bytes.NewReader(body))
	if err != nil {
		return fmt.Errorf("bulk: %w", err)
	}
	return checkBulk(answer, code)
}

// checkBulk returns the error of a bulk request. It ignores documents that have a newer version already, because
// another writer may have been faster.
func checkBulk(answer []byte, code int) error {
	if code != http.StatusOK {
		return fmt.Errorf("bulk: %d %s", code, answer)
	}
	var a struct {
		Items []map[string]struct{ Error struct{ Type string } }
	}
	if err := json.Unmarshal(answer, &a); err != nil {
		return fmt.Errorf("bulk: %w", err)
	}
	for _, item := range a.Items {
		for _, outcome := range item {
			if outcome.Error.Type != "version_conflict_engine_exception" {
				return fmt.Errorf("bulk: a document was refused: %s", outcome.Error.Type)
			}
		}
	}
	return nil
}

// settleIndices makes Elasticsearch commit all indices with a prefix, and waits until it has merged their files.
// Otherwise it does both some time after the writes. This is work of seconds, which would distort a random measurement.
func settleIndices(ctx context.Context, url, prefix string) error {
	if _, err := fetch(ctx, "flush indices "+prefix+"*", http.MethodPost, url+"/"+prefix+"*/_flush?force=true&wait_if_ongoing=true", nil); err != nil {
		return err
	}
	for {
		var stats struct {
			All struct {
				Total struct{ Merges struct{ Current *int } }
			} `json:"_all"`
		}
		answer, err := fetchJSON(ctx, "ask for merges of indices "+prefix+"*", url+"/"+prefix+"*/_stats/merge", &stats)
		if err != nil {
			return err
		}
		switch current := stats.All.Total.Merges.Current; {
		case current == nil:
			return fmt.Errorf("ask for merges of indices %s*: the answer does not tell: %s", prefix, answer)
		case *current == 0:
			return nil
		}
		if err := backoff.Sleep(ctx, statusEvery); err != nil {
			return err
		}
	}
}

// deleteIndices removes all indices with a prefix.
func deleteIndices(ctx context.Context, url, prefix string) error {
	var indices map[string]any
	if _, err := fetchJSON(ctx, "list indices "+prefix+"*", url+"/"+prefix+"*?features=aliases&expand_wildcards=all", &indices); err != nil {
		return err
	}
	for name := range indices {
		if _, err := fetch(ctx, "delete index "+name, http.MethodDelete, url+"/"+name, nil); err != nil {
			return err
		}
	}
	return nil
}
