package sinks

import (
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/control"
)

// OpenSink is a sink with what its users in this process share.
type OpenSink struct {
	Sink
	Name       string
	Circuit    *sink.Circuit
	Congestion *projectors.Congestion

	memory *projectors.Memory
	config *config.Config // has the section with which the sink was opened
}

// Set has the open sinks. It is safe for concurrent use; the zero value is empty.
type Set struct {
	// Control has the record of the source, which views in the source are tied to. Set it before Open; it may be nil.
	Control control.Store

	mu   sync.RWMutex
	open map[string]*OpenSink
}

// Open opens the configured sinks that are not open. It does not connect to them. If one cannot be opened, the others
// still are, and the error has every problem.
func (s *Set) Open(c *config.Config, log *slog.Logger) error {
	return s.OpenWith(c, func(name string, circuit *sink.Circuit) (Sink, error) {
		switch name {
		case Search:
			return openSearchSink(c, circuit)
		case Cache:
			return openCacheSink(c, circuit, log)
		default:
			return openPostgresSink(c, pinFor(c, s.Control), circuit, log)
		}
	})
}

// OpenWith is Open with a function that opens one sink. Each sink gets its share of the memory, so that documents that
// wait for one sink do not delay another.
func (s *Set) OpenWith(c *config.Config, open func(name string, circuit *sink.Circuit) (Sink, error)) error {
	var errs []error
	wanted := Configured(c)
	for _, name := range wanted {
		if s.Find(name) != nil {
			continue
		}
		one := &OpenSink{
			Name: name, Circuit: newCircuit(c),
			Congestion: &projectors.Congestion{}, memory: projectors.NewMemory(int64(c.Projectors.Memory) / int64(len(wanted))), config: c,
		}
		var err error
		if one.Sink, err = open(name, one.Circuit); err != nil {
			errs = append(errs, err)
			continue
		}
		s.mu.Lock()
		if s.open == nil {
			s.open = map[string]*OpenSink{}
		}
		s.open[name] = one
		s.mu.Unlock()
	}
	return errors.Join(errs...)
}

// readProbePause is the longest pause between the probes of readers that outlast a failover.
const readProbePause = 200 * time.Millisecond

func newCircuit(c *config.Config) *sink.Circuit {
	return sink.NewCircuit(sink.CircuitConfig{
		Pauses: backoff.Config{Max: c.Projectors.BackoffMax.D()}, ReadPauses: backoff.Config{Min: readProbePause / 2, Max: readProbePause},
	})
}

// Find returns a sink, or nil when it is not open.
func (s *Set) Find(name string) *OpenSink {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.open[name]
}

// List returns the sinks in the order of their names.
func (s *Set) List() []*OpenSink {
	s.mu.RLock()
	defer s.mu.RUnlock()
	all := make([]*OpenSink, 0, len(s.open))
	for _, name := range slices.Sorted(maps.Keys(s.open)) {
		all = append(all, s.open[name])
	}
	return all
}

// Names returns the names of the sinks.
func (s *Set) Names() Names {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return slices.Sorted(maps.Keys(s.open))
}

// InForce returns a copy of the configuration of the start, with the sections of the sinks that were added since.
func (s *Set) InForce(start *config.Config) *config.Config {
	now := *start
	for _, one := range s.List() {
		if one.config != nil {
			AddSections(&now, one.config)
		}
	}
	return &now
}

// Close closes all.
func (s *Set) Close() error {
	var errs []error
	for _, one := range s.List() {
		errs = append(errs, one.Close())
	}
	return errors.Join(errs...)
}

// AddSections copies the sinks that only the new configuration has to the running one. A sink that is in use
// keeps its settings until a restart.
func AddSections(running, next *config.Config) {
	if running.Elasticsearch == nil && next.Elasticsearch != nil {
		running.Elasticsearch = next.Elasticsearch
	}
	if running.Redis == nil && next.Redis != nil {
		running.Redis = next.Redis
	}
	if running.Postgres == nil && next.Postgres != nil {
		running.Postgres = next.Postgres
	}
}

// KeepSections gives a configuration just the sinks of an earlier one. Those that both have keep their newer settings.
func KeepSections(next, earlier *config.Config) {
	if earlier.Elasticsearch == nil {
		next.Elasticsearch = nil
	}
	if earlier.Redis == nil {
		next.Redis = nil
	}
	if earlier.Postgres == nil {
		next.Postgres = nil
	}
	AddSections(next, earlier)
}

// Statuses returns the status of each sink.
func (s *Set) Statuses() []projectors.SinkStatus {
	var all []projectors.SinkStatus
	for _, one := range s.List() {
		all = append(all, projectors.SinkStatus{Sink: one.Name, Circuit: one.Circuit.Status(), Memory: one.memory.Status(), WriteBytes: one.WriteBytes()})
	}
	return all
}

// WithPolicy returns the configuration of a projector with the policy for its failures, and with what the projectors of
// its sink share.
func (s *Set) WithPolicy(c projectors.Config, policy config.Policy, sink string) projectors.Config {
	c.MaxAttempts, c.RebuildRate = policy.MaxAttempts, policy.RebuildRate
	c.Backoff = backoff.Config{Min: policy.BackoffFirst.D(), Max: policy.BackoffMax.D()}
	c.StopOnPermanent, c.RetryFatal = policy.OnPermanent == config.Stop, policy.OnFatal == config.Retry
	if one := s.Find(sink); one != nil {
		c.Congestion, c.Circuit, c.Memory = one.Congestion, one.Circuit, one.memory
	}
	return c
}
