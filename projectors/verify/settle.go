package verify

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/internal/jsonscan"
)

// How often documents are compared again before those that keep changing are given up. Each time needs a new point,
// which for the source is a copy of its tables.
const (
	settleMirror = 10
	settleSource = 4
)

// finding is a document that is certainly wrong.
type finding struct {
	id         string
	difference Difference // without fields and note after the first shownMax
}

// conclude compares the suspects again, repairs what is wrong, and counts.
func (r *run) conclude(ctx context.Context) error {
	found, err := r.settle(ctx, true)
	if err != nil {
		return err
	}
	left := make([]map[string]bool, len(r.sinks)) // by sink: what is still wrong after the repair
	if r.options.Repair {
		if left, err = r.repair(ctx, found); err != nil {
			return err
		}
	}
	for i := range r.sinks {
		r.count(i, found[i], left[i])
	}
	return nil
}

// count fills in the result of a sink.
func (r *run) count(sink int, found []finding, left map[string]bool) {
	result := &r.result.Sinks[sink]
	for _, f := range found {
		switch f.difference.Kind {
		case Missing:
			result.Missing++
		case Extra:
			result.Extra++
		case Different:
			result.Different++
		}
		f.difference.Repaired = r.options.Repair && !left[f.id]
		if f.difference.Repaired {
			result.Repaired++
		}
		if len(result.Differences) < shownMax {
			result.Differences = append(result.Differences, f.difference)
		}
	}
	slices.SortFunc(result.Differences, func(a, b Difference) int { return compareIDs(a.ID, b.ID) })
}

// settle compares the suspects at newer points until it is certain of each. A document is certainly wrong if it is so
// at two points in a row, should be the same at both, and was not written in between. The read for the first point is
// between the two points. The last condition leaves out a document that changes to and fro, and is each time read after
// a change.
func (r *run) settle(ctx context.Context, first bool) ([][]finding, error) {
	found := make([][]finding, len(r.sinks))
	rounds := settleMirror
	if r.options.Against == AgainstSource {
		rounds = settleSource
	}
	for range rounds {
		if r.settled() {
			break
		}
		if err := r.compareAgain(ctx, found); err != nil {
			return nil, err
		}
	}
	for i := range r.sinks {
		if first {
			r.result.Sinks[i].Unsettled = int64(len(r.suspects[i]))
		}
	}
	return found, nil
}

func (r *run) settled() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	n := 0
	for _, s := range r.suspects {
		n += len(s)
	}
	r.progress.Suspects = int64(n)
	return n == 0
}

// compareAgain compares each suspect once more, at a new point.
func (r *run) compareAgain(ctx context.Context, found [][]finding) error {
	p, err := r.at(ctx)
	if err != nil {
		return err
	}
	before := r.cloneSuspects()
	r.enter(Settling, r.progress.Suspects)
	err = r.look(ctx, p, func(hand func(task) error) error {
		for i := range before {
			for id := range before[i] {
				if err := hand(r.task(id, i)); err != nil {
					return err
				}
			}
		}
		return nil
	}, r.recordAgain(before, found))
	return errors.Join(err, p.Close())
}

func (r *run) cloneSuspects() []map[string]fingerprint {
	clone := make([]map[string]fingerprint, len(r.suspects))
	for i := range r.suspects {
		clone[i] = maps.Clone(r.suspects[i])
	}
	return clone
}

// recordAgain returns the observer of suspects. It moves those that are wrong as they were before to found.
func (r *run) recordAgain(before []map[string]fingerprint, found [][]finding) observer {
	return func(t task, sink int, s *observation) error {
		wrong, now := s.wrong(), s.fingerprint()
		var d Difference
		if wrong && (s.certain || now == before[sink][t.id]) {
			d = s.difference(t.id)
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		r.step()
		switch {
		case !wrong:
			delete(r.suspects[sink], t.id)
		case d.Kind == "":
			r.suspects[sink][t.id] = now
		default:
			delete(r.suspects[sink], t.id)
			if len(found[sink]) >= shownMax {
				d.Fields, d.Note = nil, ""
			}
			found[sink] = append(found[sink], finding{id: t.id, difference: d})
		}
		return nil
	}
}

// difference describes what is wrong.
func (s *observation) difference(id string) Difference {
	d := Difference{ID: id, Kind: Different, Note: s.held.Foreign}
	switch {
	case s.want == nil:
		d.Kind = Extra
	case s.held.Foreign != "":
	case s.held.Body == nil:
		d.Kind = Missing
	case len(s.fields) > 0:
		d.Fields = s.fields
	default:
		d.Fields = jsonscan.Diff(s.held.Body, s.want)
	}
	return d
}

// repair makes the projectors write the wrong documents again, and compares these. It returns those that are still
// wrong.
func (r *run) repair(ctx context.Context, found [][]finding) ([]map[string]bool, error) {
	left := make([]map[string]bool, len(r.sinks))
	total := 0
	for i := range found {
		total += len(found[i])
	}
	r.enter(Repairing, int64(total))
	done := 0
	for i := range r.sinks {
		left[i] = map[string]bool{}
		r.suspects[i] = map[string]fingerprint{}
		for part := range slices.Chunk(found[i], refreshSize) {
			ids := make([]string, len(part))
			for k, f := range part {
				ids[k] = f.id
				r.suspects[i][f.id] = unseen
			}
			if err := r.sinks[i].Projector.Refresh(ctx, ids); err != nil {
				return nil, fmt.Errorf("repair: %w", err)
			}
			done += len(part)
			r.done(int64(done))
		}
	}
	still, err := r.settle(ctx, false)
	if err != nil {
		return nil, err
	}
	for i := range still {
		for _, f := range still[i] {
			left[i][f.id] = true
		}
		for id := range r.suspects[i] { // not seen to be right
			left[i][id] = true
		}
	}
	return left, nil
}

// compareIDs orders ids as a person does: 9 before 10.
func compareIDs(a, b string) int {
	if len(a) != len(b) {
		return len(a) - len(b)
	}
	switch {
	case a < b:
		return -1
	case a > b:
		return 1
	}
	return 0
}
