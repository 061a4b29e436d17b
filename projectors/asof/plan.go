package asof

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/pgconnect"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror/copies"
	"github.com/lanternist/lanternist/views"
)

// Plan is a view to be made. Everything that it needs was available when the plan was made.
type Plan struct {
	Name   string
	View   *views.View // that it is made of, with the tenants and types of the moment
	Moment Moment
	// Offset is where the moment is in the journal: the documents reflect every event up to it, and none after it.
	Offset event.Offset
	// from are the checkpoints to begin with, the newest first. An older one is used if the newer ones are damaged.
	from []*copies.Manifest
	// since is Parts.Since.
	since map[uint32]pglogrepl.LSN
	types []uint32 // see Record.Types
}

// Checkpoint returns the copy of the mirror from which the view is made, unless that is damaged.
func (p *Plan) Checkpoint() *copies.Manifest { return p.from[0] }

// Plan finds the place of a moment, and the checkpoints from which a view as of then can be made. It returns
// ErrName, ErrFuture or ErrUnavailable. The text of ErrUnavailable has the available moments, or the command that
// helps.
func (s *Service) Plan(ctx context.Context, view *views.View, moment Moment, name string) (*Plan, error) {
	if err := s.free(ctx, name); err != nil {
		return nil, err
	}
	if err := s.checkEpoch(moment); err != nil {
		return nil, err
	}
	if s.Checkpoints == nil {
		return nil, fmt.Errorf("%w: there are no mirror checkpoints, because no archive is configured; "+
			"to make later moments available, add to the configuration: archive: {url: file://data/archive}", ErrUnavailable)
	}
	list, err := s.Checkpoints.List(ctx)
	if err != nil {
		return nil, err
	}
	for _, damaged := range list.Damaged {
		s.log.Warn("mirror checkpoint cannot be used", "error", damaged)
	}
	p := &Plan{Name: name, View: view, Moment: moment}
	if s.Since != nil {
		if p.since, err = s.Since(ctx); err != nil {
			return nil, err
		}
	}
	if p.Offset, err = s.Locate(ctx, moment); err != nil {
		if errors.Is(err, journal.ErrTrimmed) {
			return nil, s.unavailable(ctx, p, list, "the journal no longer has the events of that moment")
		}
		return nil, err
	}
	if err := s.leaveOutLaterTenants(ctx, p, list); err != nil {
		return nil, err
	}
	checkDrops, err := s.DropCheck(ctx, view, p.View)
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(checkDrops(moment), s.choose(ctx, p, list)); err != nil {
		return nil, err
	}
	if err := CheckDoubts(ctx, s.Mirror, s.Journal, p.View, moment, p.Offset); err != nil {
		return nil, err
	}
	return p, s.useEarlierTypes(ctx, p)
}

// free returns an error if a new view cannot have a name.
func (s *Service) free(ctx context.Context, name string) error {
	switch {
	case !views.IsName(name):
		return fmt.Errorf("%w: %q is not a name: lower-case letters, digits and _, a letter first, at most 63 bytes", ErrName, name)
	case s.Taken != nil && s.Taken(name):
		return fmt.Errorf("%w: %s is a view of the configuration", ErrName, name)
	}
	_, held, err := s.Control.Get(ctx, recordPrefix+name)
	if err != nil {
		return fmt.Errorf("look for view %s: %w", name, err)
	}
	if held {
		return fmt.Errorf("%w: there is a view %s already; remove it with: lanternist rebuild --drop %s", ErrName, name, name)
	}
	return nil
}

func (s *Service) checkEpoch(m Moment) error {
	if m.Epoch != "" && m.Epoch != s.cfg.Epoch {
		return fmt.Errorf("%w: the position is of epoch %s, the source is at epoch %s", ErrUnavailable, m.Epoch, s.cfg.Epoch)
	}
	return nil
}

// Locate waits until everything that committed before a moment has been received. It returns the offset of the last
// event of the last transaction that the moment has. The mirror has reached it then. Its errors are ErrFuture,
// ErrUnavailable if the position is another source's, and journal.ErrTrimmed if the journal no longer has that place.
func (s *Service) Locate(ctx context.Context, m Moment) (event.Offset, error) {
	if err := s.checkEpoch(m); err != nil {
		return 0, err
	}
	if err := s.await(ctx, m); err != nil {
		return 0, err
	}
	for {
		offset, err := s.seek(ctx, m)
		if err != nil {
			return 0, err
		}
		// If the journal ends inside a large transaction, seek returns the journal's end. It is called again when the
		// rest is there.
		progress, changed := s.Mirror.Progress()
		if progress.Offset >= min(offset, s.Journal.Head().Offset) {
			return offset, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return 0, context.Cause(ctx)
		}
	}
}

// await waits until everything that committed before the moment has been received, for Config.Patience at most.
func (s *Service) await(ctx context.Context, m Moment) error {
	lsn := pgconnect.TrimPageHeader(m.LSN)
	if lsn == 0 {
		end, err := s.seek(ctx, m)
		if err != nil && !errors.Is(err, journal.ErrTrimmed) {
			return err
		}
		if err != nil || end < s.Journal.Head().Offset {
			return nil // a later transaction is there already
		}
		now, at, err := s.Source.Now(ctx)
		if err != nil {
			return fmt.Errorf("%w: nothing that committed after %s was received, and the source cannot be asked for its time: %w", ErrFuture, m, err)
		}
		if now.Before(m.Time) {
			return fmt.Errorf("%w: it is %s at the source", ErrFuture, now.UTC().Format(time.RFC3339Nano))
		}
		lsn = at
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.Patience)
	defer cancel()
	for {
		progress, changed := s.Mirror.Progress()
		if progress.LSN >= lsn {
			return nil
		}
		s.Source.RequestKeepalive()
		select {
		case <-changed:
		case <-time.After(20 * time.Millisecond):
		case <-ctx.Done():
			return fmt.Errorf("%w: only what committed before %s was received", ErrFuture, progress.LSN)
		}
	}
}

// choose finds the checkpoints from which the view can be made.
func (s *Service) choose(ctx context.Context, p *Plan, list copies.Listing) error {
	reasons := map[string]bool{}
	before := false
	for _, m := range slices.Backward(list.Manifests) {
		if m.Offset > p.Offset {
			continue
		}
		before = true
		reason, err := s.unusableReason(ctx, p, m, list)
		if err != nil {
			return err
		}
		if reason == "" {
			p.from = append(p.from, m)
			continue
		}
		reasons[reason] = true
	}
	switch {
	case len(p.from) > 0:
		return nil
	case !before:
		return s.unavailable(ctx, p, list, "no mirror checkpoint is that old")
	}
	return s.unavailable(ctx, p, list, strings.Join(slices.Sorted(maps.Keys(reasons)), "; "))
}

// unusableReason returns the reason why a view cannot be made from a checkpoint that is not after the moment; "" if it can.
func (s *Service) unusableReason(ctx context.Context, p *Plan, m *copies.Manifest, list copies.Listing) (string, error) {
	reached, err := s.reached(ctx, p, m)
	if err != nil {
		return "", err
	}
	var absent, late, anew []string
	for _, schema := range p.View.Schemas() {
		name := schema.QualifiedName()
		t, ok := m.Table(schema.OID)
		switch {
		case !ok || !t.Complete:
			absent = append(absent, name)
		case t.LoadedAt > reached:
			late = append(late, name)
		case s.loadedAgain(p, m, t, list):
			anew = append(anew, name)
		}
	}
	switch {
	case len(absent) > 0:
		return "not captured then: " + strings.Join(absent, ", "), nil
	case len(late) > 0:
		return "not captured yet: " + strings.Join(late, ", "), nil
	case len(anew) > 0:
		return "loaded again after the checkpoint before that moment, so that it is not known whether all changes were captured: " + strings.Join(anew, ", "), nil
	case p.Offset.Sequence() > m.Offset.Sequence():
		err := s.Journal.Retains(event.NewOffset(m.Offset.Sequence()+1, 0))
		if errors.Is(err, journal.ErrTrimmed) {
			return "the journal no longer has the events between the checkpoint before that moment and the moment", nil
		}
		return "", err
	}
	return "", nil
}

// reached returns a position that is certainly not after the moment.
func (s *Service) reached(ctx context.Context, p *Plan, m *copies.Manifest) (pglogrepl.LSN, error) {
	if p.Moment.LSN != 0 {
		return p.Moment.LSN, nil
	}
	if !p.Moment.Time.Before(m.Made) {
		return max(m.LSN, 1), nil
	}
	last := m.Last
	if p.Offset > m.Offset {
		t, err := copies.LastBefore(ctx, s.Journal, p.Offset)
		if err != nil {
			return 0, err
		}
		if t != nil {
			last = t
		}
	}
	if last == nil {
		return 0, nil
	}
	return last.CommitLSN, nil
}

// loadedAgain reports whether a table was loaded again between a checkpoint and the next known state after the moment.
// Then it may not have been captured for a while.
func (s *Service) loadedAgain(p *Plan, m *copies.Manifest, t copies.Table, list copies.Listing) bool {
	if since, captured := p.since[t.OID]; captured && since <= m.LSN {
		return false // it was captured all the time
	}
	for _, later := range list.Manifests {
		if later.Offset < p.Offset || later.Offset == m.Offset {
			continue
		}
		if after, ok := later.Table(t.OID); ok && after.Complete {
			return after.LoadedAt != t.LoadedAt
		}
	}
	state, _, err := s.Mirror.LoadState(t.OID)
	if err != nil || !state.Complete {
		return true
	}
	var at pglogrepl.LSN
	for _, r := range state.Ranges {
		at = max(at, r.ConsistentPoint)
	}
	return at != t.LoadedAt
}

// unavailable returns an ErrUnavailable with the reason, and with the available moments or the command that helps.
func (s *Service) unavailable(ctx context.Context, p *Plan, list copies.Listing, why string) error {
	there := "there is no mirror checkpoint yet; make one now with: lanternist mirror checkpoint"
	if len(list.Manifests) > 0 {
		there = fmt.Sprintf("no moment of view %s is available; to make moments from now on available, run: lanternist mirror checkpoint", p.View.Name())
		for _, m := range list.Manifests {
			if at, ok := s.earliest(ctx, p, m, list); ok {
				there = fmt.Sprintf("the oldest available moment: lanternist rebuild %s --as-of %s --into %s (checkpoint %s)", p.View.Name(), at, p.Name, m)
				break
			}
		}
	}
	return fmt.Errorf("%w: view %s as of %s: %s; %s", ErrUnavailable, p.View.Name(), p.Moment, why, there)
}

// earliest returns the oldest moment that is certainly available from a checkpoint.
func (s *Service) earliest(ctx context.Context, p *Plan, m *copies.Manifest, list copies.Listing) (Moment, bool) {
	at := []Moment{{LSN: m.LSN}}
	if p.Moment.LSN == 0 {
		at = []Moment{{Time: m.Made}}
		if m.Last != nil {
			at = []Moment{{Time: m.Last.CommitTime}, {Time: m.Made}}
		}
	}
	for _, moment := range at {
		other := &Plan{Name: p.Name, View: p.View, Moment: moment, since: p.since}
		var err error
		if other.Offset, err = s.seek(ctx, moment); err != nil || other.Offset < m.Offset {
			continue
		}
		if reason, err := s.unusableReason(ctx, other, m, list); reason == "" && err == nil {
			return moment, true
		}
	}
	return Moment{}, false
}

// seek returns the place of a moment in what the journal has now.
func (s *Service) seek(ctx context.Context, m Moment) (event.Offset, error) {
	if m.LSN != 0 {
		return s.Journal.SeekLSN(ctx, m.LSN)
	}
	return s.Journal.SeekTime(ctx, m.Time.Truncate(time.Microsecond).Add(time.Microsecond))
}
