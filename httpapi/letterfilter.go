package httpapi

import (
	"context"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/store/deadletter"
)

// LetterFilter selects the dead letters that match all fields that are set.
type LetterFilter struct {
	Projector string    `query:"projector" format:"name" doc:"Only those of this projector."`
	View      string    `query:"view" format:"name" doc:"Only those of this view."`
	Document  string    `query:"document" doc:"Only those of this document, or event."`
	Class     string    `query:"class" format:"name" doc:"Only those of this class, such as permanent, waiting or damaged."`
	Reason    string    `query:"reason" maxLength:"1024" doc:"Only those with this text in their reason."`
	Group     string    `query:"group" maxLength:"64" doc:"Only those of this group of /v1/deadletters/groups."`
	Since     time.Time `query:"since" doc:"Only those parked at this time or later."`
	Until     time.Time `query:"until" doc:"Only those parked at this time or earlier."`
}

func (f *LetterFilter) filter() letterSelection {
	return letterSelection{group: f.Group,
		Projector: f.Projector, View: f.View, DocumentID: f.Document, Class: f.Class, Reason: f.Reason, Since: f.Since, Until: f.Until,
		WithSent: true}
}

// checkOwner refuses a view or a projector that does not exist, unless dead letters of it remain.
func (s *letterRoutes) checkOwner(ctx context.Context, f *LetterFilter) error {
	if f.View == "" && f.Projector == "" || s.checkNames == nil {
		return nil
	}
	left := false
	err := s.letters.List(ctx, deadletter.Filter{View: f.View, Projector: f.Projector, Limit: 1, WithSent: true}, func(deadletter.Letter) error {
		left = true
		return nil
	})
	if err != nil {
		return s.lettersProblem(err)
	}
	if left {
		return nil
	}
	return s.checkNames(f.View, f.Projector)
}

// checkRunning returns a Problem if the server has no such view or projector. An empty name is not checked.
func (s *Server) checkRunning(view, projector string) (err error) {
	if view != "" {
		_, err = s.views.Find(view)
	}
	if projector != "" && err == nil {
		_, err = s.views.Projector(projector)
	}
	return err
}

// chooseInput selects the letters to redrive or discard.
type chooseInput struct {
	ID string `query:"id" doc:"Only this one."`
	LetterFilter
	All    bool `query:"all" doc:"Select all dead letters. Required when there is no other filter."`
	DryRun bool `query:"dry_run" doc:"Only report what would be done."`
}

// choose returns the filter for the selected letters. It refuses a bad selection before anything is done.
func (s *letterRoutes) choose(ctx context.Context, in *chooseInput) (letterSelection, error) {
	f := in.filter()
	// A redrive or discard for a view must not affect its consumers.
	f.ID, f.WithSent = in.ID, in.ID != "" || in.Projector != ""
	if err := f.Validate(); err != nil {
		return f, route.NewProblem(route.CodeInvalidRequest, "%v; see: lanternist deadletters list", err)
	}
	switch {
	case f.All() && !in.All:
		return f, route.NewProblem(route.CodeInvalidRequest, "say which dead letters: an id, a filter, or all=true; see: lanternist deadletters list")
	case !f.All() && in.All:
		return f, route.NewProblem(route.CodeInvalidRequest, "all=true and a filter exclude each other; leave one of them out")
	case f.ID != "":
		return f, s.chooseOne(ctx, f.Filter)
	}
	return f, s.checkOwner(ctx, &in.LetterFilter)
}

// chooseOne checks that the letter with an id exists, and that it matches the rest of the filter.
func (s *letterRoutes) chooseOne(ctx context.Context, f deadletter.Filter) error {
	l, ok, err := s.letters.Get(ctx, f.ID)
	switch view, _ := l.Document(); {
	case err != nil:
		return s.lettersProblem(err)
	case !ok:
		return noLetter(f.ID)
	case f.Projector != "" && f.Projector != l.Projector:
		return route.NewProblem(route.CodeInvalidRequest, "dead letter %s belongs to projector %s, not to %s; see: lanternist deadletters show %s", f.ID, l.Projector, f.Projector, f.ID)
	case f.View != "" && f.View != view:
		return route.NewProblem(route.CodeInvalidRequest, "dead letter %s belongs to view %q, not to %s; see: lanternist deadletters show %s", f.ID, view, f.View, f.ID)
	}
	return nil
}

func noLetter(id string) error {
	return route.NewProblem(route.CodeNotFound, "there is no dead letter %q: it was resolved or discarded, or never was; see: lanternist deadletters list", id)
}

func (s *letterRoutes) lettersProblem(err error) error {
	s.log.Error("dead letters not read", "error", err)
	return route.NewProblem(route.CodeInternalError, "the dead letters cannot be read: %v; nothing was changed", err)
}
