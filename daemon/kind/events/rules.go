package events

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas/contracts"
)

// keyRules is the key of envelopes.History in the control store.
const keyRules = "deployment/event-rules"

// Rules has the event rules, outboxes and contracts that are in force. Relays, queues and processes keep those with
// which they were opened, and are replaced when they change. It is safe for concurrent use.
type Rules struct {
	host *kind.Host

	mu        sync.Mutex
	inForce   declarations
	recorded  declarations // of the configuration that is about to be in force
	followers []follower
}

// declarations are the rules, outboxes and contracts of a configuration.
type declarations struct {
	envelopes.Config
	digest string // see DigestRules
}

// follower is a translator that gets a successor at each change.
type follower struct {
	*envelopes.Translator
	see func(event.Event) (event.Event, error)
}

// OpenRules puts the declarations of a start in force.
func OpenRules(ctx context.Context, h *kind.Host) (*Rules, error) {
	r := &Rules{host: h}
	err := r.record(ctx, h.Config, nil)
	r.inForce = r.recorded
	return r, err
}

// DigestRules returns a text that changes with the rules, outboxes and contracts of a configuration.
func DigestRules(cfg *config.Config) string {
	objects, _ := describeRules(cfg) // the kind of rules reports the error
	text, _ := json.Marshal(objects) // they have only texts and numbers
	return fmt.Sprintf("%x", sha256.Sum256(text))
}

// record stores which rules a configuration replaces. A failed apply leaves a harmless entry: the next call sees its rules
// as replaced. It passes applied to envelopes.History.Next.
func (r *Rules) record(ctx context.Context, cfg *config.Config, applied []*row.Schema) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	next := declarations{digest: DigestRules(cfg)}
	var stored envelopes.History
	var err error
	if next.Config, stored, err = readRules(ctx, cfg, r.host.Stores, r.host.TablesNow, applied); err != nil {
		return err
	}
	if next.digest == r.inForce.digest { // consumers and their streams then stay
		next.Contracts = r.inForce.Contracts
	}
	if fmt.Sprint(stored) != fmt.Sprint(next.History) { // unlike reflect.DeepEqual, this equates empty and nil maps
		if err := jsonrecord.Write(ctx, r.host.Control, keyRules, next.History); err != nil {
			return fmt.Errorf("store the event rules: %w", err)
		}
	}
	r.recorded = next
	return nil
}

// readRules returns the declarations of a configuration with their predecessors, and the stored history.
func readRules(ctx context.Context, cfg *config.Config, s *stores.Stores, tables func() []*row.Schema, applied []*row.Schema) (d envelopes.Config, stored envelopes.History, err error) {
	if d, err = DeclaredRules(cfg); err == nil {
		d.Contracts, err = LoadContracts(cfg)
	}
	if err == nil {
		_, err = envelopes.New(d, event.Source{}, nil)
	}
	if err != nil {
		return d, stored, diag.BadInput(err)
	}
	if _, err := jsonrecord.Read(ctx, s.Control, keyRules, envelopes.HistoryFormat, &stored); err != nil {
		return d, stored, fmt.Errorf("read the stored event rules: %w", err)
	}
	d.Tables, d.Versions = tables, s.Registry.Lineage
	was := stored
	if stored.Format < envelopes.HistoryFormat && len(stored.Rules)+len(stored.Outboxes) > 0 {
		lastRead, err := ingest.LastChecked(ctx, s.Control, tables()) // the registry has the migrations since the stop
		if err == nil {
			was, err = stored.Migrate(d, lastRead)
		}
		if err != nil {
			return d, stored, fmt.Errorf("migrate the stored event rules: %w", err)
		}
	}
	d.History, err = was.Next(d, time.Now(), applied)
	return d, stored, err
}

// boundColumns returns envelopes.History.BoundColumns for the rules and outboxes of a target.
func boundColumns(ctx context.Context, h *kind.Host, t kind.Target) (string, error) {
	d, _, err := readRules(ctx, t.Config, h.Stores, h.TablesNow, t.Tables)
	if _, isInvalid := errors.AsType[*diag.InputError](err); isInvalid {
		return "", nil // the kind of rules reports the error
	}
	return d.History.BoundColumns(), err
}

// adopt puts the recorded declarations in force.
func (r *Rules) adopt(*config.Config) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.recorded.digest == r.inForce.digest && r.recorded.History.BoundColumns() == r.inForce.History.BoundColumns() {
		return
	}
	r.inForce = r.recorded
	for _, f := range r.followers {
		if next, err := r.translator(f.see); err != nil { // record has accepted the declarations
			r.host.Logger.Error("event rules not changed", "error", err)
		} else {
			f.Replace(next)
		}
	}
}

// InForce returns the declarations.
func (r *Rules) InForce() envelopes.Config {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.inForce.Config
}

// Contracts returns the declared event types.
func (r *Rules) Contracts() *contracts.Registry { return r.InForce().Contracts }

// NewTranslator returns a translator of the declarations in force. Its method Latest follows their changes. see is
// envelopes.Config.See, and may be nil. Call it only when a daemon is created.
func (r *Rules) NewTranslator(see func(event.Event) (event.Event, error)) (*envelopes.Translator, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	t, err := r.translator(see)
	if err == nil {
		r.followers = append(r.followers, follower{t, see})
	}
	return t, err
}

// Feed returns a feed of its own for a consumer. It keeps the declarations that are in force now.
func (r *Rules) Feed(wants func(eventType string) bool) (envelopes.Feed, error) {
	t, err := envelopes.New(r.InForce(), r.host.Source, r.host.Journal)
	return t.For(wants), err
}

// translator returns a new translator. The caller holds mu.
func (r *Rules) translator(see func(event.Event) (event.Event, error)) (*envelopes.Translator, error) {
	cfg := r.inForce.Config
	cfg.See = see
	return envelopes.New(cfg, r.host.Source, r.host.Journal)
}
