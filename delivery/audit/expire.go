package audit

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/internal/backoff"
)

const (
	// expireEvery is how often Run looks for indices that have expired.
	expireEvery = time.Hour
	// expungeEvery is how often Run checks whether Elasticsearch's files still have what was erased. Elasticsearch
	// keeps what was replaced for half a minute at least.
	expungeEvery = time.Minute
)

// Expire deletes the indices that are older than the retention, and returns their names.
func (x *Index) Expire(ctx context.Context, now time.Time) (deleted []string, err error) {
	if x.cfg.Retention == 0 {
		return nil, nil
	}
	indices, err := x.Held(ctx)
	if err != nil {
		return nil, err
	}
	for _, index := range indices {
		if !x.expired(index, now) {
			continue
		}
		if err := x.Client.Send(ctx, esapi.IndicesDeleteRequest{Index: []string{index}}, nil); err != nil {
			return deleted, fmt.Errorf("delete %s: %w", index, err)
		}
		deleted = append(deleted, index)
	}
	return deleted, nil
}

// Run deletes indices that have expired, and removes what was erased from Elasticsearch's files, until the context
// ends, whose cause it returns. It logs errors, and tries again later.
func (x *Index) Run(ctx context.Context, log *slog.Logger) error {
	var looked time.Time
	return backoff.Until(ctx, x.expungeEvery, func() bool {
		if now := time.Now(); now.Sub(looked) >= expireEvery {
			looked = now
			deleted, err := x.Expire(ctx, now)
			if len(deleted) > 0 {
				log.Info("events expired", "indices", deleted)
			}
			if err != nil && ctx.Err() == nil {
				log.Warn("expired events not deleted; trying again later", "error", err)
			}
		}
		if err := x.settle(ctx, log); err != nil && ctx.Err() == nil {
			log.Warn("erased events not removed from Elasticsearch's files; trying again later", "error", err)
		}
		return false
	})
}

// settle makes Elasticsearch rewrite its files if they have what was erased.
func (x *Index) settle(ctx context.Context, log *slog.Logger) error {
	if x.Sealer == nil && (x.Withheld == nil || len(x.Withheld()) == 0) {
		return nil
	}
	before, err := x.replaced(ctx)
	if before == 0 || err != nil {
		return err
	}
	left, err := x.expunge(ctx)
	if left == 0 && err == nil {
		log.Info("erased events removed from Elasticsearch's files", "documents", before)
	}
	return err
}
