package vectors

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/views/embedding"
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
	// ReducedBatch is the new size of batches if the request with this text has shown a limit of the service, else 0.
	ReducedBatch int
}

// ErrPostponed is wrapped if some texts must be sent again later, while others can be sent now.
var ErrPostponed = errors.New("a text is postponed")

// job is a text of Documents with its result.
type job struct {
	*Result
	text      string
	postponed error // why it is a suspect without a result, or nil
}

func textsOf(jobs []*job) []string {
	texts := make([]string, len(jobs))
	for i, j := range jobs {
		texts[i] = j.text
	}
	return texts
}

// Documents returns a result for each text. The caller first calls Probe. An error other than ErrPostponed means that
// the embedder does not work now. The finished results are returned with any error.
func (s *Set) Documents(ctx context.Context, settings *embedding.Settings, texts []string) ([]Result, error) {
	results, m := make([]Result, len(texts)), s.model(settings)
	var usual, suspects []*job
	for i, text := range texts {
		if j := (&job{Result: &results[i], text: text}); m.suspect(text).failure == nil {
			usual = append(usual, j)
		} else {
			suspects = append(suspects, j)
		}
	}
	if err := s.batches(ctx, settings, usual); err != nil {
		return results, err
	}
	for _, j := range suspects {
		c, err := s.caller(settings, false)
		if err == nil {
			err = c.trial(ctx, j)
		}
		if err != nil {
			return results, err
		}
	}
	for _, j := range slices.Concat(usual, suspects) {
		if j.postponed != nil {
			return results, fmt.Errorf("%w: %w", ErrPostponed, j.postponed)
		}
	}
	return results, nil
}

// batches sends texts until a batch fails. Open requests then finish, because they have already used the quota.
func (s *Set) batches(ctx context.Context, settings *embedding.Settings, jobs []*job) error {
	c, err := s.caller(settings, false)
	if err != nil {
		return err
	}
	g, starting := errgroup.WithContext(ctx)
	g.SetLimit(c.cfg.Concurrency)
	for len(jobs) > 0 && starting.Err() == nil && err == nil {
		now, batch := c, jobs[:min(c.size.get(), len(jobs))]
		g.Go(func() error {
			if err := context.Cause(starting); err != nil {
				return err
			}
			return now.batch(ctx, batch)
		})
		jobs = jobs[len(batch):]
		c, err = s.caller(settings, false) // its limits may have changed
	}
	return cmp.Or(g.Wait(), context.Cause(ctx), err)
}

// batch fills the results of some texts. If the request fails while the probe works, it sends each half by itself.
func (c caller) batch(ctx context.Context, jobs []*job) error {
	if len(jobs) > c.size.get() { // it was reduced meanwhile
		return c.halves(ctx, jobs)
	}
	failure, err := c.try(ctx, jobs)
	if failure == nil || err != nil {
		return err
	}
	if len(jobs) > 1 {
		err := c.halves(ctx, jobs)
		if !isPassing(failure) && !slices.ContainsFunc(jobs, func(j *job) bool { return j.Values == nil || j.Shortened }) {
			jobs[0].ReducedBatch = cmp.Or(c.size.limit(len(jobs)), jobs[0].ReducedBatch)
		}
		return err
	}
	// The whole text is sent once more, so that a single failure does not shorten it.
	j := jobs[0]
	for i := 0; i <= halvings && !isPassing(failure) && (i == 0 || len(j.text)>>i >= shortenedBytesMin); i++ {
		failure, err = c.try(ctx, []*job{{Result: j.Result, text: embedding.Cut(j.text, len(j.text)>>i)}})
		if failure == nil || err != nil {
			j.Shortened = err == nil && i > 0
			return err
		}
	}
	if isPassing(failure) {
		j.postponed = failure
		c.isolate(jobs, failure)
	} else {
		j.Refusal = failure
	}
	return nil
}

// halves calls batch for each half of at least two texts.
func (c caller) halves(ctx context.Context, jobs []*job) error {
	if err := c.batch(ctx, jobs[:len(jobs)/2]); err != nil {
		return err
	}
	return c.batch(ctx, jobs[len(jobs)/2:])
}

// try sends some texts. It returns their failure if the probe works afterwards, and otherwise an error.
func (c caller) try(ctx context.Context, jobs []*job) (failure, err error) {
	failure = c.fill(ctx, jobs)
	switch {
	case failure == nil || ctx.Err() != nil:
		return nil, failure
	case errors.Is(failure, errBusy):
		if c.exceedsQuota(ctx, textsOf(jobs)) {
			c.isolate(jobs, failure)
		}
		return nil, failure
	}
	if err := c.probe(ctx); err != nil {
		if isPassing(failure) { // one of the texts may have stopped the service
			c.isolate(jobs, failure)
		}
		return nil, err
	}
	return failure, nil
}

// fill sets the vectors of some texts.
func (c caller) fill(ctx context.Context, jobs []*job) error {
	texts := textsOf(jobs)
	vectors, err := c.embed(ctx, texts)
	if err != nil {
		return err
	}
	c.size.accepted(texts)
	for i, values := range vectors {
		jobs[i].Values = values
	}
	return nil
}

// exceedsQuota reports whether a request that has failed with errBusy seems too large to be ever accepted. If the probe
// fails too, the quota counts requests, and smaller ones would waste it.
func (c caller) exceedsQuota(ctx context.Context, texts []string) bool {
	largest, overdue := c.size.busy(texts)
	c.query = true // the probe must not wait until the quota is renewed
	return overdue || largest && c.answersProbes(ctx, 1)
}

// isolate keeps a failed request from being repeated unchanged. It halves later batches, or makes a single text a suspect.
func (c caller) isolate(jobs []*job, failure error) {
	if len(jobs) > 1 {
		c.size.halve(len(jobs))
	} else {
		c.model.setSuspect(jobs[0].text, suspect{failure: failure})
	}
}
