package vectors

import (
	"context"
	"crypto/sha256"
	"errors"
	"time"

	"github.com/lanternist/lanternist/views/embedding"
)

const (
	// suspectsMax is how many suspects are kept for a model.
	suspectsMax = 10_000
	// trialEvery is the pause after a failed trial of a suspect.
	trialEvery = 30 * time.Second
	// trialProbes is how many probes in a row must work before a trial, so that its failure counts against the text.
	trialProbes = 3
	// strikesMax is the number of such failures in a row after which the text counts as refused.
	strikesMax = 10
)

// suspect is a text whose own request has failed with an error that usually passes. The service is probably at fault,
// but the text may also break it each time. So it is sent alone and after the others. The zero value is no suspect.
type suspect struct {
	failure error
	strikes int
	due     time.Time // of the next trial
}

func (m *model) suspect(text string) suspect {
	m.mu.Lock()
	defer m.mu.Unlock()
	s, _ := m.suspects.Get(sha256.Sum256([]byte(text)))
	return s
}

func (m *model) setSuspect(text string, s suspect) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.suspects.Put(sha256.Sum256([]byte(text)), s, 1)
}

// trial sends a suspect if it is due, and sets its result. An error means that the embedder does not work now.
func (c caller) trial(ctx context.Context, j *job) error {
	s := c.model.suspect(j.text)
	if time.Now().Before(s.due) {
		j.postponed = s.failure
		return nil
	}
	reliable := isPassing(s.failure) && c.answersProbes(ctx, trialProbes)
	if !reliable {
		if err := c.probe(ctx); err != nil { // an outage shows nothing about the text
			return err
		}
	}
	switch s.failure = c.fill(ctx, []*job{j}); {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case s.failure == nil:
		c.model.setSuspect(j.text, suspect{})
		return nil
	case isPassing(s.failure) && reliable:
		s.strikes++
	case isPassing(s.failure) || errors.Is(s.failure, errBusy):
		s.strikes = 0
	default:
		c.model.setSuspect(j.text, suspect{})
		return c.batch(ctx, []*job{j})
	}
	if s.strikes >= strikesMax { // it stays a suspect, so one more failure refuses it again
		j.Refusal = s.failure
	} else {
		j.postponed, s.due = s.failure, time.Now().Add(trialEvery)
	}
	c.model.setSuspect(j.text, s)
	return nil
}

// answersProbes reports whether n probes in a row work at their first attempt.
func (c caller) answersProbes(ctx context.Context, n int) bool {
	c.once = true
	for range n {
		if _, err := c.negotiate(ctx, []string{embedding.Probe}); err != nil {
			return false
		}
	}
	return true
}
