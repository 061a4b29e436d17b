package removal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/natsconn"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/internal/pgconnect"
	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/projectors/postgres"
	"github.com/lanternist/lanternist/store/control"
)

// timeout is the longest time for one removal. A large set of Redis keys takes longest.
const timeout = 10 * time.Minute

// Options select what else is removed or kept.
type Options struct {
	Archive    bool // remove the journal's archive, too
	KeepSchema bool // keep the SQL schema lanternist
	Copies     bool // remove only what a dump has brought from other deployments
}

// removal removes one thing.
type removal struct {
	place string // where it is: "Postgres"
	what  string // "replication slot shop, which retains 1.2 GiB of WAL"
	do    func(context.Context) error
}

// Remover finds everything that belongs to a deployment, and removes it. It identifies the deployment by the control
// store and by Postgres; one of them is enough.
type Remover struct {
	Options
	cfg   *config.Config
	sinks sinks.Set

	stored    *stores.Stores   // locked until Close, so that no daemon starts meanwhile; nil if it does not exist
	record    *identity.Record // nil without a control store
	source    identity.Source  // empty fields are unknown
	names     []string         // of the deployment in the sinks; empty if neither Postgres nor a record has them
	views     []string         // of the configuration and of the record
	journalID string           // "" if there is no journal

	confirmedCopies []postgres.Holding // as of the first removal of one

	obstacles []string // why a removal would fail
	removals  []removal
	kept      []string // with the reason
	Left      []string // what could not be removed or examined, with the reason
}

func (r *Remover) remove(place, what string, do func(context.Context) error) {
	r.removals = append(r.removals, removal{place, what, do})
}

func (r *Remover) keep(format string, args ...any) {
	r.kept = append(r.kept, fmt.Sprintf(format, args...))
}

// unreachable adds a service that did not answer to the things that are left.
func (r *Remover) unreachable(place string, err error) {
	r.Left = append(r.Left, fmt.Sprintf("%s: what is there cannot be seen: %v", place, err))
}

// Close closes the sinks and the control store.
func (r *Remover) Close() error { return errors.Join(r.sinks.Close(), r.closeControl()) }

// closeControl unlocks the control store, so that a daemon can start again.
func (r *Remover) closeControl() error {
	if r.stored == nil {
		return nil
	}
	store := r.stored
	r.stored = nil
	return store.Close()
}

// Find finds everything that belongs to the deployment of a configuration. An error means that nothing may be removed.
func Find(ctx context.Context, cfg *config.Config, o Options) (*Remover, error) {
	r := &Remover{cfg: cfg, Options: o}
	if err := r.look(ctx); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return r, nil
}

// IsEmpty reports whether there is nothing to remove.
func (r *Remover) IsEmpty() bool { return len(r.removals) == 0 }

func (r *Remover) look(ctx context.Context) error {
	if err := r.refuseRunning(ctx); err != nil {
		return err
	}
	if err := r.openRecord(ctx); err != nil {
		return err
	}
	if r.Copies {
		return r.lookCopies(ctx)
	}
	if err := r.lookSource(ctx); err != nil {
		return err
	}
	r.lookSinks(ctx)
	if len(r.obstacles) > 0 { // without the slot, what stays would be read but never written again
		text := "drop or change these objects first:"
		for _, obstacle := range r.obstacles {
			text += output.Escapef("\n  %s", obstacle)
		}
		return &refusedError{text}
	}
	r.lookArchive(ctx)
	r.lookJournal(ctx)
	return r.lookControl(ctx)
}

// refusedError means that nothing at all may be removed.
type refusedError struct{ why string }

func (e *refusedError) Error() string { return "nothing was removed: " + e.why }

// errRunning returns the error for a removal while a daemon is running.
func errRunning(how string) error {
	return &refusedError{fmt.Sprintf("the daemon of this deployment is running (%s); stop it first", how)}
}

// refuseRunning returns an error if the deployment's daemon answers.
func (r *Remover) refuseRunning(ctx context.Context) error {
	client, err := remote.NewClient(r.cfg)
	if err != nil {
		return diag.BadInput(err)
	}
	err = client.Get(ctx, "/v1/status", nil, nil)
	if _, refused := errors.AsType[*remote.AnswerError](err); err == nil || refused {
		return errRunning("it answers at " + client.Base)
	}
	return nil // no daemon answers; the control store's lock and the slot show a running one, too
}

// openRecord reads the deployment's record from the control store.
func (r *Remover) openRecord(ctx context.Context) (err error) {
	if r.stored, err = r.existingControl(ctx); errors.Is(err, control.ErrLocked) {
		return errRunning(r.controlPlace() + " is in use")
	}
	// A node may be running, and the journal would stay. Without the record, own generations could pass for copies.
	if err != nil && (stores.HasBackend(r.cfg) || r.Copies) {
		return &refusedError{err.Error()}
	}
	if err != nil {
		r.keep("what the control store tells of this deployment, because it cannot be read: %v", err)
		return nil
	}
	if r.stored == nil {
		return nil
	}
	if r.record, _, err = identity.Read(ctx, r.stored.Control); err != nil {
		return err
	}
	deployed, err := daemon.ReadRecord(ctx, r.stored.Control)
	if err != nil {
		return err
	}
	for _, p := range deployed.Projectors {
		r.views = append(r.views, p.View)
	}
	frozen, err := asof.Records(ctx, r.stored.Control)
	if err != nil {
		return err
	}
	for _, f := range frozen {
		r.views = append(r.views, f.Name)
	}
	return r.ownRecord()
}

// existingControl opens the control store. It returns nil if the store does not exist.
func (r *Remover) existingControl(ctx context.Context) (*stores.Stores, error) {
	if r.cfg.Journal.OnNATS() {
		there, err := r.streams(ctx)
		if err != nil || !slices.Contains(there, natsconn.BucketStream+r.cfg.Journal.Stream) {
			return nil, err
		}
	}
	if stores.HasBackend(r.cfg) {
		return r.lockBackend(ctx)
	}
	if !stores.Exist(r.cfg) {
		return nil, nil
	}
	return stores.Open(ctx, r.cfg, stores.Options{})
}

// ownRecord returns an error if the record belongs to another deployment, because two configurations can name the same
// folders.
func (r *Remover) ownRecord() error {
	if r.record == nil {
		return nil
	}
	s := r.record.Source
	parsed, err := pgconnect.Parse(r.cfg.Source.URL.Renewable())
	if err != nil {
		return diag.BadInput(fmt.Errorf("source.url: %w", err))
	}
	if r.record.Slot.Name != r.cfg.Source.Slot || parsed.Database != "" && s.Database != parsed.Database {
		return r.foreign(fmt.Sprintf("slot %s of database %s", r.cfg.Source.Slot, parsed.Database))
	}
	r.source, r.names, r.journalID = s, r.record.Deployments, r.record.Journal.ID
	return nil
}

func (r *Remover) foreign(configured string) error {
	s, copied := r.record.Source, ""
	if r.cfg.Journal.InPostgres() {
		copied = "; " + identity.DropCopiedState
	}
	return diag.BadInput(&refusedError{fmt.Sprintf("%s belongs to slot %s of database %s (system %s), and the configuration names %s; "+
		"use the configuration of that deployment, or correct source.url and source.slot", r.controlPlace(), r.record.Slot.Name, s.Database, s.SystemID, configured) + copied})
}

// controlPlace returns the place of the control store, for messages.
func (r *Remover) controlPlace() string {
	switch j := r.cfg.Journal; {
	case j.InPostgres():
		return "schema " + j.Schema
	case j.OnNATS():
		return "bucket " + j.Stream
	}
	return r.cfg.Path(r.cfg.Control.Dir)
}

// owns reports whether a generation in a sink belongs to this deployment. Older versions did not store the deployment's
// name. Then the source and the view must match.
func (r *Remover) owns(deployment, epoch, view string) bool {
	if deployment != "" {
		return slices.Contains(r.names, deployment)
	}
	return r.source.SystemID != "" && strings.HasPrefix(epoch, r.source.SystemID+"-") && slices.Contains(r.views, view)
}

// Print prints what is removed and what is kept.
func (r *Remover) Print(w io.Writer) {
	if len(r.removals) > 0 {
		fmt.Fprint(w, "To be removed:\n\n")
		for _, one := range r.removals {
			fmt.Fprintf(w, "  %-14s %s\n", one.place, one.what)
		}
	}
	if len(r.kept) > 0 {
		fmt.Fprint(w, "\nKept:\n\n")
		for _, text := range r.kept {
			fmt.Fprintf(w, "  %s\n", text)
		}
	}
}

// Conclusion returns the sentence that ends a complete removal.
func (r *Remover) Conclusion() string {
	switch {
	case r.Copies && r.IsEmpty():
		return "No copy was found in schema " + r.cfg.Postgres.Schema + "."
	case r.Copies:
		return "The copies are removed. Next: lanternist run"
	case len(r.kept) > 0:
		return `The deployment is removed. The configuration, the view files and what is listed under "Kept" are left.`
	}
	return "Nothing of this deployment is left, except the configuration and the view files."
}

// Run removes as much as possible. The control store is removed last, and only if nothing else is left, because the
// next run needs its record to find the rest.
func (r *Remover) Run(ctx context.Context, w io.Writer) {
	fmt.Fprintln(w)
	for _, one := range r.removals {
		if ctx.Err() != nil {
			return
		}
		limited, cancel := context.WithTimeout(ctx, timeout)
		err := one.do(limited)
		cancel()
		if err != nil {
			r.Left = append(r.Left, fmt.Sprintf("%s: %s: %v", one.place, one.what, err))
			continue
		}
		fmt.Fprintf(w, "removed  %-14s %s\n", one.place, one.what)
	}
}
