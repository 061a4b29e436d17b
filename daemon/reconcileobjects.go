package daemon

import (
	"context"
	"fmt"

	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/schedule"
)

// objectStepName returns the name of the step that opens, replaces or removes an object. There is one for each object,
// and it needs no lock. So a slow one delays no other.
func objectStepName(object string) string { return "change " + object }

// changeObjects opens, replaces and removes objects.
func changeObjects(r *reconciler, now *state) (due []schedule.Step) {
	for _, o := range now.objects {
		var run func(context.Context, string) error
		switch set := r.host.objects; {
		case o.isSettled():
			continue
		case o.wanted == nil || o.intent.Remove:
			run = set.remove
		case o.isCurrent():
			run = set.finishOpening
		case o.isReady(now):
			run = set.replace
		default:
			continue
		}
		due = append(due, schedule.Step{Name: objectStepName(o.name), Run: func(ctx context.Context) error {
			if err := run(ctx, o.name); err != nil {
				return fmt.Errorf("%s: %w", o.name, err)
			}
			return nil
		}})
	}
	return due
}

// runObjects runs the tasks of the open objects until they are stopped.
func runObjects(_ *reconciler, now *state) (due []schedule.Step) {
	for _, o := range now.objects {
		if o.open != nil && !o.open.IsStopped() && !o.intent.Remove && len(o.open.Tasks) > 0 {
			due = append(due, schedule.Step{Name: "run " + o.name, Background: true, Run: o.open.Run})
		}
	}
	return due
}

// get returns an object of the present state. A target that is being set is not half visible to the caller.
func (s *objectSet) get(name string) deployedObject {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.host.state.get().object(name)
}

// stop stops and closes an instance, if there is one. next is nil if it has no successor.
func (s *objectSet) stop(ctx context.Context, open *kind.Handle, next *kind.Definition) error {
	if open == nil {
		return nil
	}
	if open.Retire != nil && !open.IsStopped() {
		if err := open.Retire(ctx, next); err != nil {
			return err
		}
	}
	if err := open.Stop(ctx, s.stopLimit); err != nil {
		return err
	}
	if err := open.CloseError(); err != nil {
		s.host.Logger.Warn("not closed cleanly", "object", open.Definition.Name, "error", err)
	}
	return nil
}

// replace stops the open instance of an object, if it has one, and opens one with the wanted definition. Meanwhile the
// stopped one stays in the state, with its claim on the journal.
func (s *objectSet) replace(ctx context.Context, name string) error {
	o := s.get(name)
	if o.wanted == nil || o.intent.Remove || o.isCurrent() { // the target has changed since the step was due
		return nil
	}
	if err := s.stop(ctx, o.open, o.wanted); err != nil {
		return err
	}
	if err := s.open(ctx, name, false); err != nil {
		return err
	}
	if o.open == nil {
		s.host.Logger.Info("object added", "object", name)
	} else {
		s.host.Logger.Info("object changed", "object", name)
	}
	return nil
}

// open opens an object that has no running instance, if it is wanted and ready.
func (s *objectSet) open(ctx context.Context, name string, starting bool) error {
	o, journal := s.get(name), s.host.Journal
	if o.wanted == nil || o.intent.Remove || !o.isReady(s.host.state.get()) {
		return nil
	}
	args := kind.Opening{After: journal.Head().Offset, Starting: starting}
	if o.open != nil {
		args.Previous = o.open.Instance
	}
	if o.intent.Journal == journal.Identity() {
		args.After = min(args.After, o.intent.After)
	}
	made, err := o.wanted.Open(ctx, args)
	if err != nil {
		return err
	}
	opened := kind.NewHandle(o.wanted, made)
	s.mu.Lock()
	now := s.host.state.get().object(name)
	if now.wanted != o.wanted { // it may have been built from parts of both targets
		opened.Cancel()
	}
	now.kind, now.open = o.kind, opened
	s.publish(nil, now)
	s.mu.Unlock()
	return s.finishOpening(ctx, name)
}

// finishOpening forgets where an open object was to begin, because it has a checkpoint now.
func (s *objectSet) finishOpening(ctx context.Context, name string) error {
	return s.changeIntent(ctx, name, func(o *deployedObject) bool {
		opened := o.isCurrent() && o.intent != objectIntent{}
		o.intent = objectIntent{}
		return opened
	})
}

// changeIntent changes the intent of an object and stores it, unless change returns false.
func (s *objectSet) changeIntent(ctx context.Context, name string, change func(*deployedObject) bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	o := s.host.state.get().object(name)
	if !change(&o) {
		return nil
	}
	if err := s.storeIntents(ctx, o); err != nil {
		return err
	}
	s.publish(nil, o)
	return nil
}

// keep detaches the data of a stopped object, and stores that it is kept.
func (s *objectSet) keep(ctx context.Context, o deployedObject) (err error) {
	if o.needsDetaching() {
		if o.kept, err = o.kind.Detach(ctx, o.name); err != nil {
			return err
		}
	}
	s.host.Logger.Info("object removed; its data is kept", "object", o.name)
	return s.changeIntent(ctx, o.name, func(now *deployedObject) bool {
		now.kept = o.kept
		return now.intent.Keep
	})
}

// remove stops an object, and deletes its stored data unless the intent is to keep it.
func (s *objectSet) remove(ctx context.Context, name string) error {
	o := s.get(name)
	if o.wanted != nil && !o.intent.Remove { // the target has changed since the step was due
		return nil
	}
	if err := s.stop(ctx, o.open, nil); err != nil {
		return err
	}
	if o.open != nil {
		if o.open.Release != nil {
			o.open.Release()
		}
		s.mu.Lock()
		now := s.host.state.get().object(name)
		now.open = nil
		s.publish(nil, now)
		s.mu.Unlock()
		s.host.Journal.Release(name)
	}
	if !o.intent.Remove {
		return s.keep(ctx, o)
	}
	if o.kind.Forget != nil {
		// A start has not stored the intent. Without it, a crash could leave a part for an object of the same name.
		if err := s.changeIntent(ctx, name, func(*deployedObject) bool { return true }); err != nil {
			return err
		}
		if err := o.kind.Forget(ctx, name); err != nil {
			return err
		}
	}
	s.host.Logger.Info("object removed", "object", name)
	return s.changeIntent(ctx, name, func(o *deployedObject) bool {
		o.intent.Remove = false
		return true
	})
}
