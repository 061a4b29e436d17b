package embedder

import (
	"cmp"
	"context"
	"errors"

	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/internal/text/embedding"
)

const (
	// halvings is how often a refused text is cut to half of its length.
	halvings = 3
	// shortenedBytesMin is the least that remains of it. Every model takes more, so the length is not the reason then.
	shortenedBytesMin = 128
)

// Result is the vector of a text, or why the embedder refuses it. The zero value means that neither is known.
type Result struct {
	Values  []float32
	Refusal error
	// Shortened reports that Values is the vector of a beginning of the text.
	Shortened bool
}

// Documents returns a result for each text. The caller first calls Probe. An error means that the embedder does not
// work now; the results that were finished before it are returned, too.
func (s *Set) Documents(ctx context.Context, settings *embedding.Settings, texts []string) ([]Result, error) {
	results := make([]Result, len(texts))
	c, err := s.caller(settings, false)
	if err != nil {
		return results, err
	}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(c.cfg.Concurrency)
	for next := 0; next < len(texts) && ctx.Err() == nil && err == nil; {
		now, from, to := c, next, min(next+c.cfg.Batch, len(texts))
		g.Go(func() error { return now.batch(ctx, texts[from:to], results[from:to]) })
		next = to
		c, err = s.caller(settings, false) // its limits may have changed
	}
	stopped := context.Cause(ctx)
	return results, cmp.Or(g.Wait(), stopped, err)
}

// batch fills the results of some texts. If the request is refused, it sends each half by itself.
func (c caller) batch(ctx context.Context, texts []string, results []Result) error {
	refusal, err := c.try(ctx, texts, results)
	if refusal == nil || err != nil {
		return err
	}
	if half := len(texts) / 2; half > 0 {
		if err := c.batch(ctx, texts[:half], results[:half]); err != nil {
			return err
		}
		return c.batch(ctx, texts[half:], results[half:])
	}
	// The whole text is sent once more, so that a single failure does not shorten it.
	for i := range halvings + 1 {
		size := len(texts[0]) >> i
		if _, passing := errors.AsType[passingError](refusal); i > 0 && (passing || size < shortenedBytesMin) {
			break
		}
		again, err := c.try(ctx, []string{embedding.Cut(texts[0], size)}, results)
		if again == nil || err != nil {
			results[0].Shortened = err == nil && i > 0
			return err
		}
		refusal = again
	}
	results[0].Refusal = refusal
	return nil
}

// try sends one request. Its failure is a refusal if the probe works afterwards.
func (c caller) try(ctx context.Context, texts []string, results []Result) (refusal, err error) {
	vectors, failure := c.embed(ctx, texts)
	if failure == nil {
		for i, values := range vectors {
			results[i].Values = values
		}
		return nil, nil
	}
	if ctx.Err() != nil || errors.Is(failure, errBusy) {
		return nil, failure
	}
	if err := c.probe(ctx); err != nil {
		return nil, err
	}
	return failure, nil
}
