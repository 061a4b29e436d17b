package capture

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/internal/row"
)

// SetUpOptions has what SetUp needs besides the configuration.
type SetUpOptions struct {
	AcceptGap  bool     // continue although changes are missing in the journal
	UsedTables []string // that views and events need, in the form of cdc.Config.Tables
	// OnNames is called with the present names of the configured tables, before Deployed is asked for them.
	OnNames func(names []string)
	// OnTables is called with the tables of the catalog, before one is registered. It may be nil.
	OnTables func([]*row.Schema)
	// CheckFirstStart is called with the tables before a first start creates the slot. Its error is bad input.
	CheckFirstStart func(tables []*row.Schema) error
	// Confirm returns nil only while this process is the leader of a cluster. It is called before the publication is
	// changed, and before another reader of the slot is terminated. It is nil without a cluster.
	Confirm func(context.Context) error
}

// SetUp checks that the database can be read, and that journal and mirror belong to it. It reports all problems at
// once. Only then it creates the publication and the slot, begins an accepted gap, and records the source.
func (s *Source) SetUp(ctx context.Context, o SetUpOptions) error {
	if s.confirm = o.Confirm; s.isDetached() {
		names, _ := follow.TablesOf(s.stores.Registry).Current(s.cfg.Source.Tables, s.stored)
		o.OnNames(names)
		return nil
	}
	if err := s.renewForeignMirror(ctx); err != nil {
		return err
	}
	facts, err := s.readIdentity(ctx)
	if err != nil {
		return err
	}
	s.IsFirst = facts.Record != nil && facts.Record.Journal.ID == ""
	var losses catalogLosses
	unexamined := s.lookAtIdleSource(ctx, facts) // the report may explain it better
	if unexamined == nil {
		s.tablesDigest, unexamined = digestTables(ctx, s)
	}
	if unexamined == nil {
		losses, unexamined = (catalogCheck{s}).findLosses(ctx, facts)
	}
	names, err := s.namesInSource(ctx, s.cfg.Source.Tables, losses.tables)
	if err != nil {
		return err
	}
	ledgers, err := capturedLedgers(ctx, s)
	if err != nil {
		return err
	}
	o.OnNames(follow.Union(names, ledgers))
	faultpoint.Hit("start", "named")
	source := s.Config()
	report, err := cdc.Preflight(ctx, source, o.UsedTables...)
	if err != nil {
		return fmt.Errorf("look at the source: %w", err)
	}
	if s.logWarnings(report); o.OnTables != nil {
		o.OnTables(report.Tables)
	}
	if err := s.dropKnownProblems(ctx, report); err != nil {
		return err
	}
	if report.Source.SystemID == "" {
		facts.Source = nil
	} else if unexamined != nil {
		return fmt.Errorf("look at the source: %w", unexamined)
	}
	if o.AcceptGap && facts.Source != nil && facts.Reader() == nil && problemsBesideIdentity(report) == nil {
		if err := (rewinder{s}).notice(ctx, facts); err != nil {
			return err
		}
	}
	findings := compareFor(s.cfg, facts)
	s.logHealing(findings)
	pending, err := pendingFor(ctx, s.stores.Control, facts, findings)
	if err != nil {
		return err
	}
	if err := s.stillLeads(ctx); err != nil {
		return err
	}
	switch {
	case findings.Has(identity.SlotInUse), pending == nil && findings.Stops() && !o.AcceptGap:
		return diag.BadInput(refused(findings, report))
	case facts.Source == nil || problemsBesideIdentity(report) != nil:
		if isTemporary(report) {
			return preflightError(report)
		}
		return diag.BadInput(preflightError(report))
	case pending != nil || findings.Stops() || o.AcceptGap && report.Has("slot-lost"):
		return s.acceptGap(ctx, facts, findings, pending, losses)
	}
	if !report.OK() {
		return diag.BadInput(preflightError(report))
	}
	if err := s.settleColumns(ctx, true); err != nil {
		return err
	}
	if facts.Record == nil && facts.Early == "" {
		if err := o.CheckFirstStart(report.Tables); err != nil {
			return diag.BadInput(err)
		}
		s.IsFirst = true
	}
	if err := (catalogCheck{s}).releaseLost(ctx, losses); err != nil {
		return err
	}
	if s.source, err = cdc.Setup(ctx, source); err != nil {
		return fmt.Errorf("set up the source: %w", err)
	}
	return s.recordSource(ctx, facts)
}

// slotRelease is how long a start waits for a slot that seems to belong to another daemon. The server needs a moment to
// release the slot of a process that has just ended.
const slotRelease = 2 * time.Second

// lookAtIdleSource is lookAtSource, but waits for slotRelease if the slot is in use and that would stop the start.
func (s *Source) lookAtIdleSource(ctx context.Context, facts *identity.Facts) error {
	end := time.Now().Add(slotRelease)
	return backoff.Repeat(ctx, backoff.Config{Min: 100 * time.Millisecond, Max: 500 * time.Millisecond}, func() (bool, error) {
		err := lookAtSource(ctx, s.cfg, s.stores.Control, facts)
		return err == nil && facts.Reader() != nil && identity.Compare(facts).Stops() && time.Now().Before(end), err
	})
}

// logWarnings logs the tables that are left out, those that applications could not write to if they were published,
// those with inheriting tables that are not captured, and a missing standby for which the start may wait.
func (s *Source) logWarnings(report *cdc.Report) {
	for _, p := range report.Problems {
		if slices.Contains([]string{"tables-omitted", "publication-writes", "table-inherited", "standby-missing"}, p.Code) {
			s.log.Warn(p.What, "fix", p.Fix)
		}
	}
}

// AboutIdentity has the codes of problems that a comparison of identities explains better.
var AboutIdentity = []string{"slot-lost", "slot-missing", "slot-before-publication", cdc.FirstSlotUnlimited}

// problemsBesideIdentity returns the problems of a report that do not concern the identity, or nil.
func problemsBesideIdentity(report *cdc.Report) error {
	rest := report.Without(AboutIdentity...)
	if rest.OK() {
		return nil
	}
	return preflightError(rest)
}

// refused returns the error that keeps the daemon from starting.
func refused(findings identity.Findings, report *cdc.Report) error {
	return errors.Join(findings, problemsBesideIdentity(report))
}

// logHealing logs the findings that need no action.
func (s *Source) logHealing(findings identity.Findings) {
	for _, f := range findings {
		// After a take-over, the slot is usually behind the journal.
		if f.Heals && (f.Code != identity.SlotBehind || s.cfg.Cluster == nil) {
			s.log.Warn("identity changed", "code", string(f.Code), "what", f.What, "next", f.Next)
		}
	}
	s.findings = findings
}

// preflightError returns the problems of a report as one error.
func preflightError(report *cdc.Report) error {
	lines := []string{"the source is not ready:"}
	for _, p := range report.Problems {
		if p.Severity == cdc.Warning {
			continue
		}
		lines = append(lines, "  "+continued(p.What))
		if p.Fix != "" {
			lines = append(lines, "    fix: "+continued(p.Fix))
		}
	}
	return errors.New(strings.Join(append(lines, "then see: lanternist check"), "\n"))
}

// isTemporary reports whether all blocking problems may disappear by themselves, such as a source that is starting. The
// daemon should then be started again.
func isTemporary(report *cdc.Report) bool {
	return !slices.ContainsFunc(report.Problems, func(p cdc.Problem) bool {
		return p.Severity == cdc.Blocking && p.Code != "unreachable" && p.Code != "connections"
	})
}

// continued indents the lines of a text that follow the first one.
func continued(text string) string { return strings.ReplaceAll(text, "\n", "\n        ") }
