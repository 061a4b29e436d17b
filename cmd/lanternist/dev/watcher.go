package dev

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/views/plan"
)

// pausedChecksMax is after how many checks of the catalog a paused view ends the session. Some migrations pause a view
// only for a moment.
const pausedChecksMax = 4

// watcher keeps the daemon of a session up to date with the files and the tables, and prints what happens.
type watcher struct {
	*session
	daemon *daemon.Daemon

	captured     []uint32   // all tables of the session, sorted; the daemon forgets dropped ones
	applying     *plan.Plan // whose result is not printed yet; may be nil
	refused      bool       // the files have problems
	migrated     bool       // the tables have changed during the session
	pausedChecks int        // successive checks at which a view was paused
	checked      time.Time  // of the last check of the catalog
}

// watch returns why the session must end.
func (w *watcher) watch(ctx context.Context) error {
	api := w.daemon.API()
	for {
		status := api.Status()
		if failed := failedViews(status); failed != nil && w.commandWaits() {
			return failed
		} else if !w.ready && (status.Ready || failed != nil) && status.Source.Connected && api.Address() != nil {
			if failed == nil {
				if err := w.awaitObjects(ctx); err != nil {
					return err
				}
			}
			defer w.front.forward(api.Address())()
			w.announce(status, failed)
		}
		w.reportApply(status)
		if err := w.poll(ctx, status); err != nil {
			return err
		}
		if err := backoff.Sleep(ctx, pollInterval); err != nil {
			return err
		}
	}
}

// awaitObjects waits until consumers and processes are deployed, because they ignore earlier events. The status does
// not show that, but an apply waits for it.
func (w *watcher) awaitObjects(ctx context.Context) error {
	if len(w.user.Events.Consumers) == 0 && !w.options.Processes {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, serverTimeout, fmt.Errorf("consumers and processes have not started within %v", serverTimeout))
	defer cancel()
	change, err := w.daemon.Prepare(ctx, plan.Options{})
	if err != nil {
		return err
	}
	if err := change.Begin(ctx); err != nil {
		return err
	}
	return change.Run(ctx, func([]wire.Step) {})
}

// failedViews returns an error for each view that does not become ready by itself.
func failedViews(status wire.Status) error {
	var errs []error
	for _, p := range status.Projectors {
		switch {
		case p.View == "":
		case p.Refused != nil:
			errs = append(errs, fmt.Errorf("%s: %w", p.Projector, p.Refused))
		case len(p.Paused) > 0:
			errs = append(errs, fmt.Errorf("%s: %s", p.Projector, strings.Join(p.Paused, "; ")))
		case p.State == projectors.StateStopped && p.Error != "":
			errs = append(errs, fmt.Errorf("%s: %s", p.Projector, p.Error))
		}
	}
	return errors.Join(errs...)
}

// announce starts the command, or prints the URL. failed may be nil.
func (w *watcher) announce(status wire.Status, failed error) {
	w.out.forget()
	w.printWarnings()
	switch {
	case w.commandWaits():
		env := []string{urlVariable + "=" + w.front.url, nameVariable + "=" + w.name}
		if token := w.user.HTTP.Token; !token.IsZero() {
			env = append(env, "LANTERNIST_TOKEN="+token.Reveal())
		}
		w.commandEnv <- env
	case failed != nil:
		w.out.problem("Listening on "+w.front.url+", without these views", failed)
	default:
		var names []string
		for _, p := range status.Projectors {
			names = append(names, p.Projector)
		}
		w.out.print(listed("Ready on "+w.front.url, names))
	}
	w.ready, w.wasReady = true, true
}

func (w *watcher) printWarnings() {
	for _, p := range w.files.cfg.Warnings() {
		w.out.print("Warning: " + p.Error())
	}
}

// listed returns a sentence that ends with the items, if there are any.
func listed(heading string, items []string) string {
	if len(items) == 0 {
		return heading + "."
	}
	return heading + " (" + strings.Join(items, ", ") + ")."
}

// poll reacts to a pause, to saved files and to migrations.
func (w *watcher) poll(ctx context.Context, status wire.Status) error {
	if err := w.folders.checkPause(); err != nil {
		return err
	}
	if w.files.changed() {
		w.out.forget()
		return w.apply(ctx, true)
	}
	if time.Since(w.checked) < catalogInterval {
		return nil
	}
	return w.checkCatalog(ctx, status)
}

func (w *watcher) checkCatalog(ctx context.Context, status wire.Status) error {
	for _, t := range w.daemon.Deployed().Tables {
		if i, found := slices.BinarySearch(w.captured, t.OID); !found {
			w.captured = slices.Insert(w.captured, i, t.OID)
		}
	}
	stamp, dropped, err := readCatalog(ctx, w.conn, w.captured)
	w.checked = time.Now()
	if err != nil {
		return err
	}
	if w.catalog.changed(stamp) {
		if w.migrated = true; dropped {
			return outdatedError("a table was dropped")
		}
		return w.apply(ctx, false)
	}
	paused := slices.ContainsFunc(status.Projectors, func(p wire.ProjectorStatus) bool { return len(p.Paused) > 0 })
	if !paused || !w.migrated || w.refused {
		w.pausedChecks = 0
	} else if w.pausedChecks++; w.pausedChecks == pausedChecksMax {
		return outdatedError("a migration has paused a view")
	}
	return nil
}

// apply begins to apply the files, or prints their problems. saved is false after a migration.
func (w *watcher) apply(ctx context.Context, saved bool) error {
	o := plan.Options{AllowMissing: true}
	p, err := w.plan(ctx, o)
	if errors.As(err, new(outdatedError)) {
		return err
	}
	if err == nil {
		w.printWarnings()
		err = w.daemon.API().Apply(ctx, o)
	}
	switch {
	case ctx.Err() != nil:
	case err != nil:
		w.out.problem("Not applied", err)
	case saved || w.refused || !p.Empty():
		w.applying = p
	}
	w.refused = err != nil
	return nil //nolint:nilerr // the problem was printed, and the session continues
}

// plan returns what the files change, or an outdatedError if that needs a new session.
func (w *watcher) plan(ctx context.Context, o plan.Options) (*plan.Plan, error) {
	user, err := w.files.load()
	if err != nil {
		return nil, err
	}
	before, errBefore := w.user.Settings()
	now, errNow := user.Settings()
	switch err := errors.Join(errBefore, errNow); {
	case err != nil:
		return nil, err
	case !slices.Equal(before, now):
		return nil, outdatedError("the settings have changed")
	}
	change, err := w.daemon.Prepare(ctx, o)
	if err != nil {
		return nil, err
	}
	if restart := change.Plan.Restart; len(restart) > 0 {
		return nil, outdatedError(restart[0].Name + " has changed")
	}
	return change.Plan, nil
}

// reportApply prints the result of an apply that has ended.
func (w *watcher) reportApply(status wire.Status) {
	for _, job := range status.Jobs {
		if w.applying == nil || job.Kind != "apply" || job.State == wire.JobRunning {
			continue
		}
		if w.out.forget(); job.State == wire.JobFailed {
			w.out.problem("Not applied", errors.New(job.Error))
		} else {
			w.out.print(listed("Applied", changes(w.applying)))
		}
		w.applying = nil
	}
}

// changes returns one phrase for each part of a plan.
func changes(p *plan.Plan) (all []string) {
	for _, t := range p.Tables {
		all = append(all, fmt.Sprint(t.Action, " table ", t.Name))
	}
	for _, v := range p.Views {
		all = append(all, fmt.Sprint(v.Action, " view ", v.View))
	}
	for _, o := range slices.Concat(p.Objects, p.Access, p.Searches) {
		all = append(all, fmt.Sprint(o.Action, " ", o.Name))
	}
	return all
}
