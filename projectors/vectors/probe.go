package vectors

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/lanternist/lanternist/internal/lru"
	"github.com/lanternist/lanternist/views/embedding"
)

const (
	// probeEvery is how old the last probe may be when a text is sent.
	probeEvery = time.Minute
	// changedFor is how long queries fail without a request after the model was found to have changed.
	changedFor = 5 * time.Second
	// sameModel is the least cosine similarity between two vectors of the probe from one model.
	sameModel = 0.95
)

// ErrChanged is wrapped by errors while a service computes other vectors than before.
var ErrChanged = errors.New("the model has changed")

// model has the results of the probes, and the suspects, for one embedding hash.
type model struct {
	mu        sync.Mutex
	reference []float32                             // the probe's first vector; nil before it is known
	client    *client                               // that sent the last probe
	probed    time.Time                             // when a probe was last answered
	changed   error                                 // nil unless the last probe differed
	suspects  lru.Cache[[sha256.Size]byte, suspect] // by the hash of the text
}

// Expect sets the vector that the probe had when the stored vectors were computed.
func (s *Set) Expect(settings *embedding.Settings, reference []float32) {
	m := s.model(settings)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.reference != nil && similarity(m.reference, reference) < sameModel {
		m.client = nil // the last probe was compared with another vector
	}
	m.reference = reference
}

// Probe returns an error unless the embedder works and has the same model as before. It returns the vector for Expect.
// A recent probe is not repeated.
func (s *Set) Probe(ctx context.Context, settings *embedding.Settings) (reference []float32, err error) {
	c, err := s.caller(settings, false)
	if err == nil {
		err = c.probeIfDue(ctx)
	}
	if err != nil {
		return nil, err
	}
	c.model.mu.Lock()
	defer c.model.mu.Unlock()
	return c.model.reference, nil
}

func (c caller) probeIfDue(ctx context.Context) error {
	m := c.model
	m.mu.Lock()
	age, changed, same := time.Since(m.probed), m.changed, m.client == c.client
	m.mu.Unlock()
	if same && (changed == nil && age < probeEvery || c.query && age < changedFor) {
		return changed
	}
	return c.probe(ctx)
}

// probe sends the probe, and compares its vector with the reference.
func (c caller) probe(ctx context.Context) error {
	vectors, err := c.embed(ctx, []string{embedding.Probe})
	m := c.model
	m.mu.Lock()
	defer m.mu.Unlock()
	wrong, otherLength := errors.AsType[*lengthError](err)
	switch {
	case otherLength && m.reference != nil:
		m.changed = c.changed(wrong.Error())
	case err != nil:
		m.client = nil // the service may come back with another model
		return err
	case m.reference == nil:
		m.reference, m.changed = vectors[0], nil
	case similarity(m.reference, vectors[0]) < sameModel:
		m.changed = c.changed(fmt.Sprintf("a fixed text has a similarity of %.2f to its former vector", similarity(m.reference, vectors[0])))
	default:
		m.changed = nil
	}
	m.client, m.probed = c.client, time.Now()
	return m.changed
}

func (c caller) changed(evidence string) error {
	return fmt.Errorf("embedder %s: %w: %s; serve %s again, or write the new model's name into embedders.%[1]s.model and apply",
		c.name, ErrChanged, evidence, c.settings.Model)
}

// similarity returns the cosine similarity, or 0 if the lengths differ.
func similarity(a, b []float32) float64 {
	if len(a) != len(b) {
		return 0
	}
	var ab, aa, bb float64
	for i := range a {
		x, y := float64(a[i]), float64(b[i])
		ab, aa, bb = ab+x*y, aa+x*x, bb+y*y
	}
	return ab / math.Sqrt(aa*bb)
}
