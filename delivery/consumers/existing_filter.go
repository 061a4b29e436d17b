package consumers

import (
	"context"
	"time"
)

// Refilter begins a run if the latest one had another Selection.Filter. It assumes that a run of release 0.5.0, which
// has none, had the present one.
func (s *Sender) Refilter(ctx context.Context) error {
	s.storing.Lock()
	defer s.storing.Unlock()
	last, earlier := s.run.Load(), ""
	switch {
	case last == nil || last.Filter == s.cfg.Selection.Filter:
		return nil
	case last.Filter == "":
		adopted := *last
		adopted.Filter = s.cfg.Selection.Filter
		return s.publish(ctx, &adopted)
	case last.State == RunDone:
		earlier = last.Filter
	}
	chosen, err := s.cfg.Selection.Choose(s.parts.Tables(), nil)
	if err != nil {
		return err
	}
	return s.begin(ctx, chosen, earlier)
}

// leavesRemovals reports whether the consumer may have documents that a filter does not select, if this run ends now.
func (r *run) leavesRemovals(filter string) bool {
	return r.Filter != "" && r.Filter != filter || r.State != RunDone && r.Refiltered.Equal(r.Started)
}

// Earlier returns the filter that the latest run replaces, or "" if the consumer may have documents of several.
func (s *Sender) Earlier() string {
	if r := s.run.Load(); r != nil {
		return r.Earlier
	}
	return ""
}

// Refiltered describes the rows of a run, which a queue may still have during later runs. changed means that the
// consumer may have documents of another filter. known means that it has just those of Earlier.
func (s *Sender) Refiltered(started time.Time) (changed, known bool) {
	r := s.run.Load()
	if r == nil {
		return false, false
	}
	return !started.After(r.Refiltered), r.Earlier != "" && started.Equal(r.Started)
}
