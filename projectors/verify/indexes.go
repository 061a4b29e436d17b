package verify

import (
	"context"
	"errors"

	"github.com/lanternist/lanternist/store/mirror"
)

// checkMirror compares the view's indexes and summaries with the mirror's rows, and repairs them if asked.
func (r *run) checkMirror(ctx context.Context) error {
	if err := r.checkProjectors(); err != nil || r.Mirror == nil {
		return err
	}
	for _, ix := range r.view.Indexes() {
		err := r.checkOne(ctx, ix, false, func(s *mirror.Snapshot) (bool, error) { return s.CheckIndex(ctx, ix) })
		if err != nil {
			return err
		}
	}
	if !r.result.Equal() {
		return nil // the rows of a summary are found through an index
	}
	for _, spec := range r.view.Summaries() {
		err := r.checkOne(ctx, spec.Group, true, func(s *mirror.Snapshot) (bool, error) { return s.CheckSummaries(ctx, spec) })
		if err != nil {
			return err
		}
	}
	return nil
}

// checkOne runs the check of an index, or of summaries by its columns, on a new snapshot.
func (r *run) checkOne(ctx context.Context, ix mirror.Index, summary bool, check func(*mirror.Snapshot) (bool, error)) error {
	r.enter(Comparing, 0)
	p, err := Mirror{r.Mirror}.At(ctx, nil)
	if err != nil {
		return err
	}
	r.result.LSN = p.LSN.String()
	right, err := check(p.Snapshot)
	if err = errors.Join(err, p.Close()); err != nil || right {
		return err
	}
	wrong := WrongIndex{Columns: ix.Terms(), Summary: summary, Repaired: r.options.Repair}
	for _, s := range r.view.Schemas() {
		if s.OID == ix.OID {
			wrong.Table = s.QualifiedName()
		}
	}
	r.result.Indexes = append(r.result.Indexes, wrong)
	if !r.options.Repair {
		return nil
	}
	r.options.Sample, r.result.Seed = 0, 0 // any document may be wrong
	if summary {
		return r.Mirror.DropSummaries(ix.OID)
	}
	return r.Mirror.RebuildIndex(ctx, ix)
}
