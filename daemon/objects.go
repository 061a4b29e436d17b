package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/control"
)

// objectIntents begins the keys of objectIntent in the control store. The name of the object follows.
const objectIntents = "deployment/objects/"

// objectIntent records an unfinished addition or removal of an object, or that its data is kept. It is stored before
// apply answers, so a crash does not change the result. The zero value is not stored.
type objectIntent struct {
	// Remove makes a step delete the object's stored data, even if it is configured again.
	Remove bool `json:"remove,omitempty"`
	// Keep is set for a removed object whose stored data stays.
	Keep bool `json:"keep,omitempty"`
	// After is where a new object begins in the journal with the identity Journal. That is "" if the object is not new.
	After   event.Offset `json:"after,omitempty"`
	Journal string       `json:"journal,omitempty"`
}

// storedIntent is the stored form of an objectIntent.
type storedIntent struct {
	Format int `json:"format"`
	objectIntent
}

// IntentFormat is the present format of storedIntent.
const IntentFormat = 1

// readIntents returns the stored intents by the names of their objects.
func readIntents(ctx context.Context, store control.Store) (map[string]objectIntent, error) {
	all := map[string]objectIntent{}
	err := jsonrecord.Each(ctx, store, objectIntents, IntentFormat, func(name string, stored *storedIntent) error {
		all[name] = stored.objectIntent
		return nil
	})
	return all, err
}

// objectStopLimit is how long each stage of stopping an object may take.
const objectStopLimit = 10 * time.Second

// objectSet sets the target of all objects in the state, and has the steps that reach it. It is safe for concurrent use.
type objectSet struct {
	host      *host
	kinds     []*kind.ObjectKind
	stopLimit time.Duration
	mu        sync.Mutex // held while objects of the state are changed, and their intents are stored
}

// openObjects makes the objects of the configuration the target, and opens them. So they have their places in the
// journal before ingest runs, and the API has them from its first request. It leaves all removals to steps.
func openObjects(ctx context.Context, h *host, kinds []*kind.ObjectKind) (*objectSet, error) {
	s := &objectSet{host: h, kinds: kinds, stopLimit: objectStopLimit}
	h.OnClose(s.close)
	wanted, err := s.wanted(ctx, kind.Target{Config: h.Config, Now: h.state.get(), Views: h.files})
	if err != nil {
		return nil, err
	}
	if err := s.load(ctx); err != nil {
		return nil, err
	}
	next, err := s.next(ctx, wanted, false, nil)
	if err != nil {
		return nil, err
	}
	s.adopt(h.Config, next)
	var errs []error
	for _, o := range next {
		errs = append(errs, s.open(ctx, o.name, true))
	}
	return s, errors.Join(errs...)
}

// load adds the objects that have data or an intent in the control store to the state.
func (s *objectSet) load(ctx context.Context) error {
	intents, err := readIntents(ctx, s.host.Control)
	if err != nil {
		return err
	}
	var found []deployedObject
	for _, k := range s.kinds {
		var names []string
		if k.Stored != nil {
			if names, err = k.Stored(ctx); err != nil {
				return err
			}
		}
		for name := range intents {
			if strings.HasPrefix(name, k.Name+".") {
				names = append(names, name)
			}
		}
		for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
			found = append(found, deployedObject{name: name, kind: k, intent: intents[name]})
		}
	}
	slices.SortFunc(found, func(a, b deployedObject) int { return strings.Compare(a.name, b.name) })
	s.host.state.update(func(next *state) { next.objects = found })
	return nil
}

// wanted returns the objects of a configuration, and the problems of all kinds.
func (s *objectSet) wanted(ctx context.Context, t kind.Target) (all []deployedObject, err error) {
	var errs []error
	for _, k := range s.kinds {
		defs, err := k.Wanted(ctx, t)
		errs = append(errs, err)
		for _, def := range defs {
			all = append(all, deployedObject{name: def.Name, kind: k, wanted: def})
		}
	}
	return all, errors.Join(errs...)
}

// setTarget makes the wanted objects the target. When it returns, a new one misses no later event, even after a crash.
// deleted names removed objects whose data must not be kept. The caller must wake the scheduler.
func (s *objectSet) setTarget(ctx context.Context, cfg *config.Config, tables []*row.Schema, wanted []deployedObject, keepData bool, deleted ...string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	next, err := s.next(ctx, wanted, keepData, deleted)
	if err != nil {
		return err
	}
	for _, k := range s.kinds {
		if k.Record != nil {
			if err := k.Record(ctx, cfg, tables); err != nil {
				return err
			}
		}
	}
	now := s.host.state.get()
	changed := slices.DeleteFunc(slices.Clone(next), func(o deployedObject) bool { return o.intent == now.object(o.name).intent })
	if err := s.storeIntents(ctx, changed...); err != nil {
		// The write may have had an effect, which must not remove anything at the next start.
		for i, o := range changed {
			changed[i].intent = now.object(o.name).intent
		}
		return errors.Join(err, s.storeIntents(ctx, changed...))
	}
	s.adopt(cfg, next)
	return nil
}

// next returns the objects of the state with a new target. The wanted ones come first.
func (s *objectSet) next(ctx context.Context, wanted []deployedObject, keepData bool, deleted []string) (next []deployedObject, err error) {
	now, isWanted, hasSuccessor := s.host.state.get(), map[string]bool{}, map[string]bool{}
	for _, w := range wanted {
		isWanted[w.name], hasSuccessor[w.wanted.Succeeds] = true, true
	}
	leaves := func(o deployedObject) bool {
		return o.kind != nil && !isWanted[o.name] && !o.intent.Remove && !o.intent.Keep
	}
	for _, w := range wanted {
		o := now.object(w.name)
		if isNew := o.kind == nil || o.wanted == nil && (o.intent.Keep || o.intent.Remove && o.intent.Journal == ""); isNew {
			o.intent.Keep, o.intent.After, o.intent.Journal = false, s.host.Journal.Head().Offset, s.host.Journal.Identity()
			if before := now.object(w.wanted.Succeeds); (leaves(before) || before.intent.Keep) && before.kind.Finished != nil {
				at, found, err := before.kind.Finished(ctx, before.name)
				if err != nil {
					return nil, err
				}
				if found {
					o.intent.After = min(o.intent.After, at)
				} else if before.intent.Journal == o.intent.Journal { // it was not opened yet
					o.intent.After = min(o.intent.After, before.intent.After)
				}
			}
		}
		o.kind, o.wanted, o.intent.Remove = w.kind, w.wanted, o.intent.Remove && !w.kind.Resumes
		next = append(next, o)
	}
	for _, o := range now.objects {
		if isWanted[o.name] {
			continue
		}
		if slices.Contains(deleted, o.name) {
			o.intent.Keep, o.intent.Remove = false, true
		} else if leaves(o) || o.intent.Keep && hasSuccessor[o.name] {
			if o.intent.Keep, err = o.keepsData(ctx, keepData, hasSuccessor[o.name]); err != nil {
				return nil, err
			}
			o.intent.Remove = !o.intent.Keep
		}
		o.wanted, o.intent.After, o.intent.Journal = nil, 0, ""
		next = append(next, o)
	}
	return next, nil
}

// keepsData reports whether a removed object keeps its data. asked is the option of apply.
func (o deployedObject) keepsData(ctx context.Context, asked, hasSuccessor bool) (bool, error) {
	switch {
	case !hasSuccessor:
		return o.kind.Detach != nil || asked && o.kind.Forget != nil, nil
	case o.kind.HasOnlyCopies != nil:
		return o.kind.HasOnlyCopies(ctx, o.name)
	}
	return false, nil
}

// adopt puts a configuration and its objects into the state.
func (s *objectSet) adopt(cfg *config.Config, objects []deployedObject) {
	for _, k := range s.kinds {
		if k.Adopted != nil {
			k.Adopted(cfg)
		}
	}
	s.publish(func(next *state) { next.config = cfg }, objects...)
}

// publish puts objects into the state, together with another change, which may be nil. The journal keeps the events
// with which new objects begin, and all events while kept data is being detached.
func (s *objectSet) publish(change func(next *state), objects ...deployedObject) {
	for _, o := range objects {
		if claimant := o.name + " (new)"; o.intent.Journal == s.host.Journal.Identity() {
			s.host.Journal.Retain(claimant, o.intent.After)
		} else {
			s.host.Journal.Release(claimant)
		}
		if claimant := o.name + " (removed)"; o.needsDetaching() {
			s.host.Journal.Retain(claimant, 0)
		} else if o.wanted == nil || o.isCurrent() { // one that returns before it is detached still needs its events
			s.host.Journal.Release(claimant)
		}
	}
	s.host.state.update(func(next *state) {
		for _, o := range objects {
			if !o.intent.Keep {
				o.kept = nil
			}
			next.putObject(o)
		}
		if change != nil {
			change(next)
		}
	})
}

// storeIntentsTimeout bounds the write of intents. The caller's context does not end it, because its result must be known.
const storeIntentsTimeout = time.Minute

// storeIntents writes the intents of objects in their order. It skips kinds that store nothing.
func (s *objectSet) storeIntents(ctx context.Context, objects ...deployedObject) error {
	var ops []control.Op
	for _, o := range objects {
		value, err := json.Marshal(storedIntent{IntentFormat, o.intent})
		if err != nil {
			return err
		}
		if o.kind.Forget != nil {
			ops = append(ops, control.Op{Key: objectIntents + o.name, Value: value, Delete: o.intent == objectIntent{}})
		}
	}
	if len(ops) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), storeIntentsTimeout)
	defer cancel()
	if err := control.Apply(ctx, s.host.Control, ops...); err != nil {
		return fmt.Errorf("store which objects are added and removed: %w", err)
	}
	return nil
}

// close closes the open objects. Their tasks have ended.
func (s *objectSet) close() error {
	var errs []error
	for _, o := range s.host.state.get().objects {
		if o.open != nil {
			o.open.Shut()
			errs = append(errs, o.open.CloseError())
		}
	}
	return errors.Join(errs...)
}

// parts returns what the API uses of the open objects.
func (s *objectSet) parts() (all httpapi.Objects) {
	now := s.host.state.get()
	all.Kept = s.keptBacklogs
	for _, o := range now.objects {
		if o.open != nil && o.open.Projector != nil {
			all.Streams = append(all.Streams, kind.GuardedProjector{Handle: o.open})
		}
	}
	all.ExistingRows, all.Queues = events.ConsumerParts(now)
	return all
}
