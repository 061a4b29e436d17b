package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/redis/go-redis/v9"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/test/devstack/redisstack"
)

// Kinds of raw writes to Redis.
const (
	redisSet    = "SET"
	redisScript = "script"
)

// rawWriters are the numbers of concurrent connections that are tried. The highest rate is the limit.
var rawWriters = []int{1, 2, 4}

// pipelineSize is the number of commands that are sent before their answers are read.
const pipelineSize = 1000

// casScript replaces a value unless its version is newer.
var casScript = redis.NewScript(`
local old = redis.call('GETRANGE', KEYS[1], 0, 18)
if old > ARGV[1] then return 0 end
redis.call('SET', KEYS[1], ARGV[1] .. ARGV[2])
return 1`)

// measureRawRedis writes the backlog's documents directly to Redis: by plain SETs, and by a script that compares
// versions.
func measureRawRedis(ctx context.Context, r *round) ([]sample, error) {
	var samples []sample
	for _, kind := range []string{redisSet, redisScript} {
		best := sample{}
		for _, writers := range rawWriters {
			report, err := r.worker(ctx, "redis", task{
				Source: r.database.url, Redis: r.stack.Redis(), Prefix: fmt.Sprintf("%sraw-%s-%d:", r.prefix, kind, writers),
				Kind: kind, Operations: r.backlog.changes, Writers: writers,
			})
			if err != nil {
				return nil, err
			}
			best = faster(best, report.Phases[0].rawSample(sinkRedis, kind, writers))
		}
		samples = append(samples, best)
	}
	return samples, nil
}

// writeRedis writes documents in pipelines, and removes them at the end.
func writeRedis(ctx context.Context, t task) (r report, err error) {
	documents, err := loadDocuments(ctx, t.Source, items.Truth)
	if err != nil {
		return r, err
	}
	client, err := openRedis(t.Redis)
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, client.Close()) }()
	if err := casScript.Load(ctx, client).Err(); err != nil {
		return r, err
	}
	todo := operations(documents, t.Operations)
	r, err = timeWorker(len(todo), func() error {
		g, ctx := errgroup.WithContext(ctx)
		for w := range t.Writers {
			from, to := share(len(todo), w, t.Writers)
			g.Go(func() error { return pipelines(ctx, client, t, todo[from:to], from) })
		}
		return g.Wait()
	})
	if err != nil {
		return r, err
	}
	return r, redisstack.DeleteKeys(ctx, t.Redis, t.Prefix)
}

// pipelines writes documents. Their versions begin after first.
func pipelines(ctx context.Context, client *redis.Client, t task, documents []document, first int) error {
	for len(documents) > 0 {
		n := min(pipelineSize, len(documents))
		p := client.Pipeline()
		for i, d := range documents[:n] {
			if t.Kind == redisSet {
				p.Set(ctx, t.Prefix+d.id, d.body, 0)
			} else {
				p.EvalSha(ctx, casScript.Hash(), []string{t.Prefix + d.id}, fmt.Sprintf("%019d", first+i+1), d.body)
			}
		}
		if _, err := p.Exec(ctx); err != nil {
			return fmt.Errorf("pipeline: %w", err)
		}
		documents, first = documents[n:], first+n
	}
	return nil
}

// openRedis returns a client, which the caller must close.
func openRedis(url string) (*redis.Client, error) {
	options, err := redis.ParseURL(url)
	if err != nil {
		return nil, fmt.Errorf("url of Redis: %w", err)
	}
	options.DisableIdentity = true
	return redis.NewClient(options), nil
}
