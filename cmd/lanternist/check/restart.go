package check

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/store/control"
)

// codeStartOver is the code of the warning that a start begins without the earlier state.
const codeStartOver = "start-over"

// NextStep returns what a person does after a check that has found no problem.
func (r *Report) NextStep() string {
	switch {
	case r.Plan != nil && len(r.Plan.Restart) > 0:
		return "restart the daemon"
	case r.Against == AgainstDaemon:
		return "lanternist apply"
	case hasCode(r.Problems, "slot-active"), hasCode(r.Problems, string(identity.SlotInUse)):
		return "stop the other reader of the slot or set another source.slot, and check again"
	case hasCode(r.Problems, codeStartOver):
		return "lanternist run, if you want to start over"
	}
	return "lanternist run"
}

func hasCode(problems []kind.Problem, code string) bool {
	return slices.ContainsFunc(problems, func(p kind.Problem) bool { return p.Code == code })
}

// checkStartOver warns if a daemon has read the slot, and this configuration does not have its state.
func checkStartOver(ctx context.Context, cfg *config.Config) []kind.Problem {
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	fresh, err := hasNoState(ctx, cfg)
	read := false
	if fresh {
		read, err = slotWasRead(ctx, capture.SourceConfig(cfg))
	}
	switch {
	case err != nil:
		return []kind.Problem{{Where: "source", What: "cannot tell whether a start here starts over: " + err.Error(), Warning: true}}
	case !read:
		return nil
	}
	return []kind.Problem{{
		Where: "source", Code: codeStartOver, Warning: true,
		What: fmt.Sprintf("replication slot %s has been read, and this configuration has no state. A start here starts over: "+
			"it takes the slot and the views, and the earlier daemon cannot continue afterwards", cfg.Source.Slot),
		Fix: "to continue, start the daemon where its state is; for a second deployment, set another source.slot and other names in the sinks",
	}}
}

// hasNoState reports whether no daemon has stored its identity for this configuration.
func hasNoState(ctx context.Context, cfg *config.Config) (fresh bool, err error) {
	if !stores.Exist(cfg) {
		return true, nil
	}
	store, err := stores.Open(ctx, cfg, stores.Options{})
	if errors.Is(err, control.ErrLocked) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	record, early, err := identity.Read(ctx, store.Control)
	err = errors.Join(err, store.Close())
	return err == nil && record == nil && early == "", err
}

// slotWasRead reports whether the slot exists and has sent transactions.
func slotWasRead(ctx context.Context, source cdc.Config) (bool, error) {
	conn, err := cdc.Connect(ctx, source)
	if err != nil {
		return false, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	slot, err := cdc.ReadSlot(ctx, conn, source.Slot)
	if errors.Is(err, cdc.ErrSlotMissing) {
		return false, nil
	}
	return err == nil && slot.Decoded > 0, err
}

// warnOfForgottenColumns turns the notes about entries that match nothing into warnings if a start starts over. The
// earlier daemon may have excluded their columns under other names.
func warnOfForgottenColumns(problems, notes []kind.Problem) (allProblems, otherNotes []kind.Problem) {
	if !hasCode(problems, codeStartOver) {
		return problems, notes
	}
	for _, n := range notes {
		if n.Code != "exclude-missing" {
			otherNotes = append(otherNotes, n)
			continue
		}
		n.What += "; if it was renamed, it is captured from now on, because a start-over forgets earlier names"
		n.Fix, n.Warning = "-- if the column was renamed, list it under its present name", true
		problems = append(problems, n)
	}
	return problems, otherNotes
}
