package daemon

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"sync"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/kind/processes"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

// keyDeployed is the key of the record of what is deployed: the captured tables, and the projectors that may have
// documents in a sink. Something is recorded before work on it begins and until it is completely removed. So the next
// process knows everything that a crash left.
const keyDeployed = "deployment/record"

// storedRecord is the stored form of the record.
type storedRecord struct {
	plan.Deployment
	Clustered bool `json:"clustered,omitempty"` // its writer had a cluster section
}

// ReadRecord returns the record. The record is empty before the first start.
func ReadRecord(ctx context.Context, store control.Store) (*plan.Deployment, error) {
	record, err := readStoredRecord(ctx, store)
	if err != nil {
		return nil, err
	}
	return &record.Deployment, nil
}

func readStoredRecord(ctx context.Context, store control.Store) (*storedRecord, error) {
	d := &storedRecord{}
	if _, err := jsonrecord.Read(ctx, store, keyDeployed, jsonrecord.First, d); err != nil {
		return nil, fmt.Errorf("read what is deployed: %w", err)
	}
	return d, nil
}

// recorder writes the record. It is safe for concurrent use.
type recorder struct {
	stores    *stores.Stores
	state     *stateStore
	clustered bool

	mu      sync.Mutex
	written []byte // the stored record
	// earlier are the projectors of the record at the start, by name. They are written again until it is known which
	// generations their sinks have.
	earlier map[string]plan.Projector
}

// readRecord adds to the state the stored projectors, and the stored tables that are no longer configured. No projector
// exists yet, so all stored ones are marked as removed. runners.create unmarks the configured ones.
func (r *recorder) readRecord(ctx context.Context, source catalog) error {
	was, err := readStoredRecord(ctx, r.stores.Control)
	if err != nil {
		return err
	}
	if was.Clustered && !r.clustered { // a later cluster must not return to the views of the earlier one
		if err := shared.Forget(ctx, r.stores.Control); err != nil {
			return err
		}
	}
	r.earlier = map[string]plan.Projector{}
	for _, p := range was.Projectors {
		r.earlier[p.Name] = p
	}
	captures, err := cdc.Captures(r.state.get().tables.names)
	if err != nil {
		return diag.BadInput(err)
	}
	var others []*row.Schema
	for _, t := range was.Tables {
		if s, known := r.stores.Registry.Latest(t.OID); known && !captures(s) {
			others = append(others, s)
		}
	}
	if others, err = source.Existing(ctx, others); err != nil {
		return err
	}
	r.state.update(func(next *state) {
		next.removed = was.Projectors
		next.tables = next.tables.with(others...)
	})
	return nil
}

// deployed returns the captured tables and the projectors of a state.
func (r *recorder) deployed(now *state) *plan.Deployment {
	found := &plan.Deployment{Tables: []plan.Table{}, Projectors: []plan.Projector{}}
	for _, s := range now.tables.captured() {
		found.Tables = append(found.Tables, plan.Table{OID: s.OID, Name: s.QualifiedName(), Rows: -1})
	}
	var shown []*views.View
	for _, one := range now.projectors() {
		p, status := plan.Describe(one.view(), one.sink), one.Status()
		if was, ok := r.earlier[p.Name]; ok && status.Generation == 0 {
			p = was // it is not known yet what the sink has
		}
		p.Generations = nil
		for _, g := range status.Generations {
			p.Generations = append(p.Generations, g.Number)
		}
		found.Projectors, shown = append(found.Projectors, p), append(shown, one.view())
	}
	found.Projectors = append(found.Projectors, now.removed...)
	found.Folds, found.Objects = events.FoldsOf(shown), now.DescribeObjects()
	return found
}

// record stores what is deployed if that has changed.
func (r *recorder) record(ctx context.Context) error {
	return r.recordAndUpdate(ctx, func(*state) {})
}

// recordAndUpdate stores what is deployed after a change of the state, and then makes the change. change is called
// twice.
func (r *recorder) recordAndUpdate(ctx context.Context, change func(next *state)) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	next := *r.state.get()
	change(&next)
	stored := storedRecord{*r.deployed(&next), r.clustered}
	for _, p := range next.standbys() {
		if !hasDocuments(p) {
			stored.Projectors = append(stored.Projectors, plan.Describe(p.view(), p.sink))
		}
	}
	text, err := json.Marshal(stored)
	if err == nil && !bytes.Equal(text, r.written) {
		r.written = nil // a write that fails may have an effect
		err = r.stores.Control.Put(ctx, keyDeployed, text)
	}
	if err != nil {
		return fmt.Errorf("write what is deployed: %w", err)
	}
	r.written = text
	r.state.update(change)
	return nil
}

// StoredProcesses returns the processes and services that the last daemon has left.
func StoredProcesses(ctx context.Context, store control.Store) (processes.Deployed, error) {
	record, err := ReadRecord(ctx, store)
	if err != nil {
		return processes.Deployed{}, err
	}
	d := processes.Among(record.Objects)
	d.Names, err = processes.Recorded(ctx, store) // the record of an older release names no objects
	return d, err
}
