package daemon

import (
	"context"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

// modelGeneration is a generation in a sink of the model. model.mu guards it.
type modelGeneration struct {
	sink.Info
	refuses    bool     // the document 1
	tables     []uint32 // that its documents are made of
	documents  map[string]string
	checkpoint *sink.Checkpoint
	builder    *modelDaemon // that has created it; nil after its promotion
}

// liveGenerations returns the generations that readers see, by name of projector. The caller holds mu.
func (m *model) liveGenerations() map[string]*modelGeneration {
	live := map[string]*modelGeneration{}
	for name, generations := range m.generations {
		for _, g := range generations {
			if g.Live {
				live[name] = g
			}
		}
	}
	return live
}

// modelSink is a sink as one process sees it. Reconcile calls no other methods of a sink.
type modelSink struct {
	sinks.Sink
	modelDaemon *modelDaemon
	name        string
}

func (s modelSink) Store(v *views.View) sink.Store {
	return modelStore{s.modelDaemon, v, v.Name() + "." + s.name}
}

func (s modelSink) Redefined(_ sink.Store, v *views.View) sink.Store { return s.Store(v) }

func (s modelSink) Generations(context.Context, string) ([]sink.Info, error) { return nil, nil }

func (s modelSink) DropUnder(_ context.Context, view string, _ sink.Lease) error {
	m, name := s.modelDaemon.model, view+"."+s.name
	return s.modelDaemon.write("drop", func() {
		if s.modelDaemon.state.get().projector(name) != nil {
			m.t.Errorf("%s is dropped while it is deployed", name)
		}
		delete(m.generations, name)
	})
}

// modelStore has the generations of a projector. It fails the test if the daemon breaks a rule.
type modelStore struct {
	*modelDaemon
	view      *views.View
	projector string
}

func (s modelStore) Generations(context.Context) (infos []sink.Info, err error) {
	err = s.read(func() {
		held := s.model.generations[s.projector]
		for _, number := range slices.Sorted(maps.Keys(held)) {
			infos = append(infos, held[number].Info)
		}
	})
	return infos, err
}

func (s modelStore) Create(ctx context.Context, info sink.Info) (sink.Generation, error) {
	m := s.model
	if hook := m.beforeCreate.Load(); hook != nil {
		if err := (*hook)(ctx, s.projector); err != nil {
			return nil, err
		}
	}
	g := &modelGeneration{Info: info, tables: s.view.Tables(), documents: map[string]string{}, builder: s.modelDaemon}
	g.refuses = m.refusing.Load() == s.projector
	return modelWriter{s, g}, s.write("create", func() {
		if !slices.ContainsFunc(m.record().Projectors, func(p plan.Projector) bool { return p.Name == s.projector }) {
			m.t.Errorf("%s creates a generation, and the record does not name it", s.projector)
		}
		for _, other := range m.generations[s.projector] {
			if other.builder == s.modelDaemon || other.Number == info.Number {
				m.t.Errorf("%s builds generation %d beside %+v", s.projector, info.Number, other.Info)
			}
		}
		if m.generations[s.projector] == nil {
			m.generations[s.projector] = map[int]*modelGeneration{}
		}
		m.generations[s.projector][info.Number] = g
	})
}

func (s modelStore) Open(_ context.Context, number int) (sink.Generation, error) {
	var g *modelGeneration
	if err := s.read(func() { g = s.model.generations[s.projector][number] }); err != nil {
		return nil, err
	}
	if g == nil {
		return nil, sink.ErrNoGeneration
	}
	return modelWriter{s, g}, nil
}

func (s modelStore) Promote(_ context.Context, number int) error {
	return s.write("promote", func() {
		held := s.model.generations[s.projector]
		g := held[number]
		if g == nil || g.checkpoint == nil {
			s.model.t.Errorf("%s promotes generation %d, which is missing or has no checkpoint", s.projector, number)
			return
		}
		if err := s.model.compare(g); err != nil && !g.refuses {
			s.model.t.Errorf("%s promotes an incomplete generation: %v", s.projector, err)
		}
		for _, other := range held {
			other.Live = other == g
		}
		g.builder = nil
	})
}

func (s modelStore) Retire(_ context.Context, number int) error {
	return s.write("retire", func() {
		held := s.model.generations[s.projector]
		if g := held[number]; g != nil && g.Live {
			s.model.t.Errorf("%s retires its live generation %d", s.projector, number)
		}
		delete(held, number)
	})
}

func (s modelStore) Drop(context.Context) error {
	return s.write("drop", func() { delete(s.model.generations, s.projector) })
}

func (s modelStore) PeekCheckpoint(ctx context.Context, number int) (sink.Checkpoint, bool, error) {
	g, err := s.Open(ctx, number)
	if err != nil {
		return sink.Checkpoint{}, false, err
	}
	return g.Checkpoint(ctx)
}

func (s modelStore) Relabel(_ context.Context, _ sink.Store, info sink.Info) error {
	return s.write("relabel", func() { s.model.generations[s.projector][info.Number].Info = info })
}

func (modelStore) Fits(sink.Store) bool        { return false }
func (modelStore) UseTerm(uint64)              {}
func (modelStore) Fence(context.Context) error { return nil }
func (modelStore) Leave()                      {}
func (modelStore) Pushbacks() uint64           { return 0 }

// modelWriter writes to one generation.
type modelWriter struct {
	modelStore
	g *modelGeneration
}

// change writes to the generation, which must still be in the sink.
func (w modelWriter) change(operation string, f func()) error {
	return w.write(operation, func() {
		if w.model.generations[w.projector][w.g.Number] != w.g {
			w.model.t.Errorf("%s: %s after generation %d was removed", w.projector, operation, w.g.Number)
		}
		f()
	})
}

func (w modelWriter) Write(_ context.Context, _ event.Offset, docs []views.Document) (failures []sink.Failure, err error) {
	err = w.change("write", func() {
		for i, d := range docs {
			if w.g.refuses && d.ID == "1" {
				failures = append(failures, sink.Failure{Index: i, Err: sink.Permanentf("mapping conflict")})
				continue
			}
			w.g.documents[d.ID] = string(d.Body)
		}
	})
	return failures, err
}

func (modelWriter) Count(context.Context) (int64, bool, error) { return 0, false, nil }

func (w modelWriter) Documents(_ context.Context, ids []string) ([]sink.Held, error) {
	held := make([]sink.Held, len(ids))
	return held, w.read(func() {
		for i, id := range ids {
			if body := w.g.documents[id]; body != "" {
				held[i].Body = []byte(body)
			}
		}
	})
}

func (w modelWriter) SaveCheckpoint(_ context.Context, cp sink.Checkpoint) error {
	return w.change("save", func() { w.g.checkpoint = &cp })
}

func (w modelWriter) Checkpoint(context.Context) (cp sink.Checkpoint, found bool, err error) {
	err = w.read(func() {
		if found = w.g.checkpoint != nil; found {
			cp = *w.g.checkpoint
		}
	})
	return cp, found, err
}

func (w modelWriter) IDs(_ context.Context, visit func(string) error) error {
	var ids []string
	err := w.read(func() { ids = slices.Collect(maps.Keys(w.g.documents)) })
	for _, id := range ids {
		if err == nil {
			err = visit(id)
		}
	}
	return err
}

func (modelStore) HasLayout(context.Context, int) (bool, error) { return true, nil }
