package capture

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// beginRecovery stores the recovery from a gap that the journal ends with. tables are the captured ones. p may be nil.
func (p *PendingGap) beginRecovery(ctx context.Context, s *Source, tables []*row.Schema) (err error) {
	if p == nil {
		return nil
	}
	if err := p.requestResend(ctx, s, tables); err != nil {
		return err
	}
	if p.Anew {
		if p.Undelivered, err = undelivered(ctx, s.stores.Control, p.Before-1); err != nil {
			return err
		}
		if s.waits && len(p.Undelivered) > 0 { // otherwise the command prints them
			s.log.Warn("undelivered events lost with the earlier journal", "events", p.Undelivered)
		}
	}
	entry := StoredRecovery{Journal: s.stores.Journal.Identity(), Offset: s.stores.Journal.Head().Offset,
		Reasons: p.Info.Reasons, What: p.Info.What, From: p.Info.From, To: p.Info.To, Began: p.Info.Accepted, TablesTotal: len(tables)}
	if p.Bridged {
		if entry.Compared, err = ingest.ComparesAll(ctx, s.stores.Control, s.stores.Mirror, tables); err != nil {
			return err
		}
	}
	entry.WentBack = slices.ContainsFunc(p.Info.Reasons, isOfOtherHistory)
	if entry.WentBack && p.SameDatabase {
		if entry.LostFrom, err = lostFrom(ctx, s.Config(), p.Info.Before); err != nil {
			return fmt.Errorf("find the commits that the source has lost: %w", err)
		}
	}
	return AddRecovery(ctx, s.stores.Control, entry)
}

// isOfOtherHistory reports whether the source may lack transactions of the journal after a finding with a code.
func isOfOtherHistory(code string) bool {
	return slices.Contains([]identity.Code{
		identity.SourceWentBack, identity.SourceDiverged, identity.SourceOtherSystem, identity.SourceOtherDatabase,
	}, identity.Code(code))
}

// lostFrom returns the position at which a source that went back has left the history of an epoch, or 0 if that is not
// known.
func lostFrom(ctx context.Context, source cdc.Config, epoch string) (pglogrepl.LSN, error) {
	now, err := cdc.Look(ctx, source)
	if err != nil {
		return 0, err
	}
	system, timeline, _ := strings.Cut(epoch, "-")
	for _, left := range now.History {
		if system == now.SystemID && timeline == strconv.Itoa(int(left.Timeline)) {
			return left.End, nil
		}
	}
	return 0, nil
}

// requestResend makes consumers get the rows of tables that are loaded instead of compared. It selects outboxes, the
// event store, and the tables of consumers with "recovered: true".
func (p *PendingGap) requestResend(ctx context.Context, s *Source, tables []*row.Schema) error {
	if p.Bridged {
		return nil
	}
	wanted, err := recoveredTypes(s.cfg)
	if err != nil {
		return err
	}
	var oids []uint32
	for _, table := range tables {
		isWanted := func(op event.Op) bool { return wanted(event.Type(op, table)) }
		if s.roleOf(table) != ingest.Ordinary || isWanted(event.Insert) || isWanted(event.Truncate) {
			oids = append(oids, table.OID)
		}
	}
	return ingest.ResendAfterGap(ctx, s.stores.Control, p.Point, oids)
}

// recoveredTypes returns a function that reports whether a consumer wants the recovered events of a type.
func recoveredTypes(cfg *config.Config) (func(eventType string) bool, error) {
	types := map[string]int{} // without versions, which need the contracts
	for _, c := range cfg.Events.Consumers {
		if !c.GetsRecovered(false) {
			continue
		}
		if len(c.Types) == 0 {
			return func(string) bool { return true }, nil
		}
		for name := range c.Types {
			types[name] = 0
		}
	}
	set, err := consumers.New(map[string]consumers.Config{"": {Types: types}}, nil)
	if err != nil {
		return nil, err
	}
	all, err := set.Get("")
	return func(eventType string) bool { return len(types) > 0 && all.Wants(eventType) }, err
}
