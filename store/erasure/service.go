package erasure

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/store/privacy"
	"github.com/lanternist/lanternist/store/privacy/keys"
)

// ErrBusy means that a subject is being erased: it is done one at a time.
var ErrBusy = errors.New("an erasure is under way")

// Parts is what a Service works with.
type Parts struct {
	Rules   privacy.Rules
	Keys    *keys.Store
	Control control.Store
	Journal *journal.Journal
	Schemas journal.Schemas // that events are described by; they need not open what is sealed
	Mirror  *mirror.Mirror
	// Between runs f while nothing is on its way into journal and mirror, as Pump.Do does, and no copy of
	// the mirror is being made.
	Between func(ctx context.Context, f func(context.Context) error) error
	// Arrive blocks until the mirror has everything that the source has committed by now. Optional.
	Arrive func(ctx context.Context) error
	// Stores are those that have copies of their own, in the order in which they are erased.
	Stores []Store
	// Definitions has the earlier names of tenants. Optional.
	Definitions Definitions
}

// Service erases subjects. Its methods may be called from any goroutine.
type Service struct {
	Parts
	log *slog.Logger

	turn chan struct{} // holds one while a subject is erased
}

// New makes a service. It does no I/O.
func New(parts Parts, log *slog.Logger) *Service {
	return &Service{Parts: parts, log: log, turn: make(chan struct{}, 1)}
}

// Progress gets how many batches of the journal have been read, and how many there are.
type Progress func(done, total int64)

// Find reports what is stored about a subject, and changes nothing.
func (s *Service) Find(ctx context.Context, who privacy.Subject, progress Progress) (*Report, error) {
	if err := s.Check(ctx, who); err != nil {
		return nil, err
	}
	r := &Record{Subject: who} // without the keys that were destroyed before: what they sealed cannot be read
	k, found, err := s.Keys.Find(who.Name())
	if err != nil {
		return nil, fmt.Errorf("look for %s: %w", who, err)
	}
	if found {
		r.add(k)
	}
	return s.report(ctx, r, false, progress)
}

// record returns the record of a subject, with its present key added.
func (s *Service) record(ctx context.Context, who privacy.Subject) (*Record, error) {
	r, err := read(ctx, s.Control, who)
	if err != nil {
		return nil, err
	}
	k, found, err := s.Keys.Find(who.Name())
	if found {
		r.add(k)
	}
	return r, err
}

// Erase makes everything that is stored about a subject unreadable. If it is interrupted, Run finishes it after the
// next start. It can be called again, and then erases what is left and what has been stored since.
func (s *Service) Erase(ctx context.Context, who privacy.Subject, progress Progress) (*Report, error) {
	if err := s.Check(ctx, who); err != nil {
		return nil, err
	}
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	default:
		return nil, ErrBusy
	}
	return s.erase(ctx, who, progress)
}

func (s *Service) erase(ctx context.Context, who privacy.Subject, progress Progress) (*Report, error) {
	var late []string
	if s.Arrive != nil {
		if err := s.Arrive(ctx); err != nil {
			if ctx.Err() != nil {
				return nil, context.Cause(ctx)
			}
			late = append(late, fmt.Sprintf("recently committed changes may still arrive: %v; erase the subject again later", err))
		}
	}
	r, err := s.destroy(ctx, who)
	if err != nil {
		return nil, fmt.Errorf("erase %s: %w", who, err)
	}
	faultpoint.Hit("erasure", "destroyed")
	report, err := s.report(ctx, r, true, progress)
	if err != nil {
		return nil, fmt.Errorf("erase %s: its keys are destroyed, but other steps failed: %w", who, err)
	}
	if len(late) > 0 {
		report.Stores = append(report.Stores, Found{Store: "source", Left: late})
	}
	r.Done = time.Now().UTC()
	if err := save(ctx, s.Control, r); err != nil {
		return nil, fmt.Errorf("erase %s: %w", who, err)
	}
	s.log.Info("subject erased", "kind", who.Kind, "keys", len(r.Keys)) // the log must not name the subject
	return report, nil
}

// destroy stores the record, and then destroys the subject's keys.
func (s *Service) destroy(ctx context.Context, who privacy.Subject) (r *Record, err error) {
	err = s.Between(ctx, func(ctx context.Context) error {
		if r, err = s.record(ctx, who); err != nil {
			return err
		}
		r.Asked, r.Done = time.Now().UTC(), time.Time{}
		if err := save(ctx, s.Control, r); err != nil {
			return err
		}
		faultpoint.Hit("erasure", "recorded")
		// After a crash the mirror reads what it lacks from the journal. It must not need events that are erased now.
		if _, err := s.Mirror.Sync(); err != nil {
			return err
		}
		for _, k := range r.Keys {
			if _, err := s.Keys.DestroyAgain(k.Ref); err != nil {
				return err
			}
		}
		s.Journal.Forget()
		return nil
	})
	return r, err
}

// report calls Find or Erase of all stores, and counts events in the journal.
func (s *Service) report(ctx context.Context, r *Record, erase bool, progress Progress) (*Report, error) {
	report := &Report{Subject: r.Subject, Erased: erase, Keys: len(r.Keys)}
	for _, store := range s.Stores {
		look := store.Find
		if erase {
			look = store.Erase
		}
		found, err := look(ctx, r.Subject)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", store.Name, err)
		}
		faultpoint.Hit("erasure", store.Name)
		if _, ok := store.Eraser.(optional); ok && len(found.Counts)+len(found.Left) == 0 {
			continue
		}
		found.Store = store.Name
		report.Stores = append(report.Stores, found)
	}
	found, err := s.count(ctx, r, progress)
	if err != nil {
		return nil, fmt.Errorf("journal: %w", err)
	}
	if found.Left, err = s.underOtherNames(r.Subject); err != nil {
		return nil, fmt.Errorf("journal: %w", err)
	}
	report.Stores = append([]Found{found}, report.Stores...)
	return report, nil
}

// Run finishes erasures that were interrupted. Then it blocks until the context ends, and returns its cause.
func (s *Service) Run(ctx context.Context) error {
	return backoff.Repeat(ctx, backoff.Config{}, func() (bool, error) {
		if err := s.finish(ctx); err != nil && ctx.Err() == nil {
			s.log.Warn("erasure not finished, trying again", "error", err)
			return true, nil
		}
		<-ctx.Done()
		return false, context.Cause(ctx)
	})
}

func (s *Service) finish(ctx context.Context) error {
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	records, err := Records(ctx, s.Control)
	if err != nil {
		return err
	}
	var errs []error
	for i := range records {
		if r := &records[i]; r.Done.IsZero() {
			_, err := s.erase(ctx, r.Subject, nil)
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// Again destroys keys that were destroyed before and are there again, as after the folder of keys was restored from a
// copy. It returns how many there were. Call it before anything is read.
func Again(ctx context.Context, store control.Store, k *keys.Store) (int, error) {
	records, err := Records(ctx, store)
	if err != nil {
		return 0, err
	}
	again := 0
	for _, r := range records {
		if r.Done.IsZero() {
			continue // it is finished by Run
		}
		for _, one := range r.Keys {
			was, err := k.DestroyAgain(one.Ref)
			if err != nil {
				return again, fmt.Errorf("repeat stored erasures: %w", err)
			}
			if was {
				again++
			}
		}
	}
	return again, nil
}
