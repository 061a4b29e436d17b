package daemon

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/erasure"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/store/mirror/copies"
	"github.com/lanternist/lanternist/store/privacy"
	"github.com/lanternist/lanternist/views"
)

// erasureKind erases subjects on request, and finishes erasures that a crash interrupted. It is opened after the audit
// index.
func erasureKind() kindEntry { return kindEntry{open: openErasures} }

// openErasures creates the service that erases subjects from all stores, if there is a privacy section.
func openErasures(ctx context.Context, h *host) (kind.Service, error) {
	if h.Sealing.Keys == nil {
		return kind.Service{}, nil
	}
	timing := erasureTiming{pump: h.pump, keeper: h.past.Keeper, source: h.past.Source(), mirror: h.Mirror}
	steps := erasure.Parts{
		Rules: h.Sealing.Rules, Keys: h.Sealing.Keys, Control: h.Control, Journal: h.Journal, Schemas: h.Registry, Mirror: h.Mirror,
		Between: timing.between, Arrive: timing.arrive, Stores: erasedStores(h), Definitions: h.Registry,
	}
	var jobs []func(context.Context) error
	if h.leader != nil {
		var err error
		if jobs, err = h.leader.Erasures(ctx, PersonalData{h.Stores, h.vectors()}, &steps); err != nil {
			return kind.Service{}, err
		}
	}
	erasures := erasure.New(steps, h.Logger)
	return kind.Service{Jobs: append(jobs, erasures.Run), Expose: func(parts *httpapi.Parts) error {
		parts.Erasures = erasures
		return nil
	}}, nil
}

// LettersStore names the dead letters in the report of an erasure.
const LettersStore = "dead letters"

// erasedStores returns the stores that may have personal data, in the order in which an erasure visits them.
func erasedStores(h *host) []erasure.Store {
	tables := func() []*row.Schema { return h.state.get().tables.usable() }
	all := []erasure.Store{{Name: "mirror", Eraser: erasure.Mirror{Mirror: h.Mirror, Sealer: h.Sealing.Sealer, Tables: tables}}}
	all = append(all, erasure.Store{Name: "vectors", Eraser: h.vectors()})
	if h.past.Keeper != nil {
		all = append(all, erasure.Store{Name: "mirror checkpoints", Eraser: erasure.Checkpoints{Keeper: h.past.Keeper, Rules: h.Sealing.Rules}})
	}
	letters := erasure.Letters{Letters: h.Letters, Control: h.Control, Chosen: PersonalData{Stores: h.Stores}.InLetters()}
	if h.Config.Journal.InPostgres() {
		letters.Unpurged = "Postgres keeps deleted data in its files, its WAL and its backups for a while"
	}
	if h.Sealing.Keys.Shared() {
		all = append(all, erasure.Store{Name: "keys", Eraser: sharedKeys{h.Stores}})
	}
	all = append(all,
		erasure.Store{Name: LettersStore, Eraser: letters},
		erasure.Store{Name: "views", Eraser: keptViews{control: h.Control, sealer: h.Sealing.Sealer, frozen: h.past.Views, state: h.state, mirror: h.Mirror}})
	if h.audit != nil {
		all = append(all, erasure.Store{Name: "audit index", Eraser: h.audit})
	}
	return all
}

// PersonalData is where a node keeps personal data, in either role.
type PersonalData struct {
	Stores  *stores.Stores
	Vectors erasure.Eraser
}

// InTable reports whether a table has ever had personal columns.
func (d PersonalData) InTable(oid uint32) bool {
	return slices.ContainsFunc(d.Stores.Registry.Versions(oid), personalTables(d.Stores))
}

// InLetters returns a function that reports whether a dead letter may repeat personal data.
func (d PersonalData) InLetters() func(*deadletter.Letter) bool {
	return erasure.FromTables(d.Stores.Registry, mayBePersonal(d.Stores))
}

// mayBePersonal is personalTables, and also true for folds. A fold may repeat personal data of its events without being
// named in the rules.
func mayBePersonal(s *stores.Stores) func(*row.Schema) bool {
	personal := personalTables(s)
	return func(t *row.Schema) bool { return personal(t) || t.Namespace == envelopes.FoldNamespace }
}

// personalTables returns a function that reports whether a table has personal columns, or does not fit its rules.
func personalTables(s *stores.Stores) func(*row.Schema) bool {
	return func(t *row.Schema) bool {
		yes, err := s.Sealing.Sealer.Personal(t)
		return yes || err != nil
	}
}

// sharedKeys erases the folder from which keys were copied into the control store, and reports what servers keep.
type sharedKeys struct{ stores *stores.Stores }

// Find implements erasure.Eraser.
func (sharedKeys) Find(context.Context, privacy.Subject) (erasure.Found, error) {
	const left = "the journal's servers and their backups keep destroyed keys for a while; only the master key can decrypt them"
	return erasure.Found{Left: []string{left}}, nil
}

// Erase implements erasure.Eraser.
func (k sharedKeys) Erase(ctx context.Context, who privacy.Subject) (erasure.Found, error) {
	if err := k.stores.EraseOldKeys(ctx); err != nil {
		return erasure.Found{}, err
	}
	return k.Find(ctx, who)
}

// erasureTiming orders an erasure with the changes of the source and with the copies of the mirror.
type erasureTiming struct {
	pump   *ingest.Pump
	keeper *copies.Keeper // nil without an archive
	source asof.Source
	mirror *mirror.Mirror
}

// between runs f between two deliveries and while no copy of the mirror is being made. Otherwise a copy could have rows
// from before an erasure, encrypted with the subject's next key.
func (t erasureTiming) between(ctx context.Context, f func(context.Context) error) error {
	if t.keeper == nil {
		return t.pump.Do(ctx, f)
	}
	return t.keeper.Between(func() error { return t.pump.Do(ctx, f) })
}

// arriveWithin is how long an erasure waits for the changes that the source has committed.
const arriveWithin = 10 * time.Second

// askEvery is how often the source is asked for a keepalive while an erasure waits.
const askEvery = 250 * time.Millisecond

// arrive waits until the mirror has everything that the source has committed by now.
func (t erasureTiming) arrive(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, arriveWithin)
	defer cancel()
	_, end, err := t.source.Now(ctx)
	if err != nil {
		return err
	}
	for {
		progress, changed := t.mirror.Progress()
		if progress.LSN >= end {
			return nil
		}
		t.source.RequestKeepalive()
		select {
		case <-changed:
		case <-time.After(askEvery):
		case <-ctx.Done():
			return fmt.Errorf("the mirror is at %s, the source at %s", progress.LSN, end)
		}
	}
}

// keptViews finds documents that are not updated from the source: those of views as of moments, and of older
// generations. An erasure reports them and does not delete them, because they are kept on purpose.
type keptViews struct {
	control control.Store
	sealer  *privacy.Sealer
	frozen  *asof.Service
	state   *stateStore
	mirror  *mirror.Mirror
}

// Find implements erasure.Eraser.
func (k keptViews) Find(ctx context.Context, _ privacy.Subject) (f erasure.Found, err error) {
	records, err := asof.Records(ctx, k.control)
	if err != nil {
		return f, err
	}
	for _, r := range records {
		if r.State == asof.Making {
			f.Left = append(f.Left, fmt.Sprintf("%s is being made of %s as of %s, and may show the subject; remove it then: lanternist rebuild --drop %s", r.Name, r.View, r.At, r.Name))
		}
	}
	for _, v := range k.frozen.All() {
		if yes, err := k.personal(v.Definition); err != nil || !yes {
			if err != nil {
				return f, err
			}
			continue
		}
		f.Left = append(f.Left, fmt.Sprintf("%s shows %s as of %s, and may show the subject; remove it: lanternist rebuild --drop %s", v.Name, v.View, v.At, v.Name))
	}
	for _, r := range k.state.get().projectors() {
		d := r.Definition()
		yes, err := k.personal(d.View)
		if err != nil {
			return f, err
		}
		if !yes {
			continue
		}
		if len(r.Stale().Branches) > 0 {
			f.Left = append(f.Left, r.Name()+" has documents that wait after a migration, and may show the subject until then; see: lanternist status")
		}
		kept, err := d.Store.Generations(ctx)
		if err != nil {
			f.Left = append(f.Left, fmt.Sprintf("%s did not say which generations it keeps: %v", r.Name(), err))
			continue
		}
		if slices.ContainsFunc(kept, func(g sink.Info) bool { return !g.Live }) && slices.ContainsFunc(kept, func(g sink.Info) bool { return g.Live }) {
			f.Left = append(f.Left, fmt.Sprintf("%s keeps older generations, which may show the subject; remove them: lanternist rebuild %s --retire", r.Name(), d.View.Name()))
		}
	}
	return f, nil
}

// Erase implements erasure.Eraser.
func (k keptViews) Erase(ctx context.Context, who privacy.Subject) (erasure.Found, error) {
	left, err := k.fillDictionaries(ctx)
	if err != nil {
		return erasure.Found{}, err
	}
	found, err := k.Find(ctx, who)
	found.Left = append(found.Left, left...)
	return found, err
}

// personal reports whether a view reads a table with personal columns.
func (k keptViews) personal(v *views.View) (bool, error) {
	for _, s := range v.Schemas() {
		if yes, err := k.sealer.Personal(s); err != nil || yes {
			return yes, err
		}
	}
	return false, nil
}
