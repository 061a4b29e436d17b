package asof

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// Open reads the records of all views, and returns the views that are complete. Run removes what a crash has left of
// others. Open asks no sink.
func (s *Service) Open(ctx context.Context) ([]*View, error) {
	if err := os.RemoveAll(s.cfg.Dir); err != nil {
		return nil, fmt.Errorf("remove restored tables: %w", err)
	}
	records, err := Records(ctx, s.Control)
	if err != nil {
		return nil, err
	}
	for _, r := range records {
		if r.State != Ready {
			s.mu.Lock()
			s.unclean = append(s.unclean, r)
			s.mu.Unlock()
			continue
		}
		v, err := s.assemble(r)
		if err == nil && s.Excluded != nil {
			v.Definition.EachColumn(func(_ string, table *row.Schema, c *row.Column) {
				if slices.Contains(s.Excluded(table), c.Name) {
					err = fmt.Errorf("it reads %s.%s, which is excluded", table.QualifiedName(), c.Name)
				}
			})
		}
		if err != nil {
			// Other views do not depend on this one, so it is left out.
			s.log.Error("view as of a moment cannot be read", "name", r.Name, "error", err, "hint", "lanternist rebuild --drop "+r.Name)
			continue
		}
		s.mu.Lock()
		s.views[r.Name] = v
		s.mu.Unlock()
	}
	return s.All(), nil
}

// assemble returns the view of a record.
func (s *Service) assemble(r Record) (*View, error) {
	if r.Behavior < sink.Behavior {
		r.findCompletions(s.Schemas)
	}
	v := &View{Record: r}
	var err error
	v.Definition, err = r.compile(s.Schemas, views.Fixed)
	if refusal, ok := errors.AsType[views.Problems](err); ok {
		v.unsearchable.Store(new(errors.New(refusal[0].Text)))
		v.Definition, err = r.compile(s.Schemas, views.FixedIDs)
	} else if r.Behavior < sink.Behavior {
		v.unsearchable.Store(new(query.ErrUpgrading))
	}
	if err != nil {
		return nil, err
	}
	v.Stores, err = s.Stores(v.Definition, r.Sinks)
	return v, err
}

// Run upgrades the views of earlier versions and removes what a crash left, as soon as the sinks let it. It then waits
// for the end of the context, whose cause it returns.
func (s *Service) Run(ctx context.Context) error {
	return backoff.Repeat(ctx, s.cfg.Backoff, func() (bool, error) {
		if err := errors.Join(s.upgradeAll(ctx), s.CleanUp(ctx)); err != nil && ctx.Err() == nil {
			s.log.Warn("view as of a moment not upgraded or removed yet", "error", err)
			return true, nil
		}
		<-ctx.Done()
		return false, context.Cause(ctx)
	})
}

// CleanUp removes what a crash left.
func (s *Service) CleanUp(ctx context.Context) error {
	if err := s.begin(ctx); err != nil {
		return err
	}
	defer s.end()
	s.mu.Lock()
	left := slices.Clone(s.unclean)
	s.mu.Unlock()
	var errs []error
	for _, r := range left {
		v, err := s.assemble(r)
		if err == nil {
			err = s.erase(ctx, v)
		}
		if err != nil {
			errs = append(errs, err)
			continue
		}
		s.log.Warn("incomplete view removed", "name", r.Name, "view", r.View, "at", r.At, "state", r.State)
		s.mu.Lock()
		s.unclean = slices.DeleteFunc(s.unclean, func(other Record) bool { return other.Name == r.Name })
		s.mu.Unlock()
	}
	return errors.Join(errs...)
}

// Drop removes a view from its sinks, and its record. The view is shown until Drop calls hide, which may be nil. If
// Drop does not finish, the next start removes the rest.
func (s *Service) Drop(ctx context.Context, name string, hide func()) error {
	select {
	case s.making <- struct{}{}:
		defer s.end()
	default:
		return ErrBusy
	}
	records, err := Records(ctx, s.Control)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(records, func(r Record) bool { return r.Name == name })
	if i < 0 {
		return fmt.Errorf("%w: %s%s", ErrUnknown, name, listed(records))
	}
	v, ok := s.View(name)
	if !ok {
		if v, err = s.assemble(records[i]); err != nil {
			return err
		}
	}
	v = &View{Record: v.Record, Definition: v.Definition, Stores: v.Stores}
	v.State = Dropping
	if err := s.save(ctx, &v.Record); err != nil {
		return err
	}
	s.mu.Lock()
	delete(s.views, name)
	s.mu.Unlock()
	if hide != nil {
		hide()
	}
	faultpoint.Hit("asof", "dropping")
	if err := s.erase(ctx, v); err != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.unclean = append(slices.DeleteFunc(s.unclean, func(r Record) bool { return r.Name == name }), v.Record)
		return fmt.Errorf("%w; the rest is removed at the next start", err)
	}
	s.log.Info("view as of a moment removed", "name", name)
	return nil
}

// listed returns the part of an error that names the existing views.
func listed(records []Record) string {
	if len(records) == 0 {
		return "; there are none"
	}
	var names []string
	for _, r := range records {
		names = append(names, r.Name)
	}
	return "; there are: " + strings.Join(names, ", ")
}

// erase removes a view from its sinks, and then its record.
func (s *Service) erase(ctx context.Context, v *View) error {
	for _, target := range v.Sinks {
		store, ok := v.Stores[target]
		if !ok {
			return fmt.Errorf("remove view %s: the configuration no longer has a %s sink", v.Name, target)
		}
		if err := sink.Fence(ctx, store, s.cfg.Projector(target).Lease); err != nil {
			return err
		}
		if err := projectors.Erase(ctx, ProjectorName(v.Name, target), store, s.Letters); err != nil {
			return err
		}
	}
	faultpoint.Hit("asof", "erased")
	if err := s.Control.Delete(ctx, v.key()); err != nil {
		return fmt.Errorf("delete record of view %s: %w", v.Name, err)
	}
	return nil
}
