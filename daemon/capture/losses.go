package capture

import (
	"context"
	"slices"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/internal/row"
)

// catalogLosses has the tables whose OIDs or column numbers may mean something else on the present server. Postgres
// uses the numbers of lost migrations again, so another table or column would look like a renamed one.
type catalogLosses struct {
	tables []uint32
	seen   *seenCatalog // to be stored; nil if the server is the recorded one
}

// catalogCheck finds and records the catalogLosses of a source.
type catalogCheck struct{ source *Source }

// findLosses compares the registered tables with the catalog if the server has changed. It stores nothing.
func (c catalogCheck) findLosses(ctx context.Context, facts *identity.Facts) (l catalogLosses, err error) {
	seen, err := readSeen(ctx, c.source.stores.Control)
	if err != nil {
		return l, err
	}
	conn, err := cdc.Connect(ctx, SourceConfig(c.source.cfg))
	if err != nil {
		return l, err
	}
	defer CloseQuietly(conn)
	server, _, err := identifyServer(ctx, conn)
	if err != nil || server == seen.Server {
		return l, err
	}
	findings, registry := compareFor(c.source.cfg, facts), c.source.stores.Registry
	l.seen = new(seen.until(sharedLog(facts)))
	l.seen.Server = server
	if findings.Has(identity.SourceUpgraded) || seen.Server == "" && !hasOtherHistory(findings) {
		return l, nil
	}
	for _, t := range registry.Tables() {
		if !registry.Ended(t) && !folds.Owns(t.OID) {
			l.tables = append(l.tables, t.OID)
		}
	}
	if !newPending(facts, findings).SameDatabase {
		l.seen.Marks = nil
		return l, nil
	}
	shapes, err := cdc.LoadShapes(ctx, conn, "", l.tables) // without a publication, so with all columns
	if err != nil {
		return catalogLosses{}, err
	}
	l.tables = slices.DeleteFunc(l.tables, func(oid uint32) bool {
		latest, _ := registry.Latest(oid)
		versions, _ := registry.Era(latest)
		if shapes[oid] == nil {
			return versions[0].ID <= l.seen.marked() // it was dropped
		}
		return keepsNumbers(versions, l.seen.marked(), shapes[oid].Definition)
	})
	return l, nil
}

// hasOtherHistory reports whether the source has left the recorded timeline, or lacks a part of it.
func hasOtherHistory(findings identity.Findings) bool {
	return slices.ContainsFunc(findings, func(f identity.Finding) bool {
		return f.Code == identity.SourcePromoted || isOfOtherHistory(string(f.Code))
	})
}

// sharedLog returns a position up to which the source is known to have the recorded history, or 0.
func sharedLog(facts *identity.Facts) pglogrepl.LSN {
	switch r, now := facts.Record, facts.Source; {
	case r == nil || r.Source.SystemID != now.SystemID:
		return 0
	case r.Source.Timeline != now.Timeline:
		left, _ := now.Left(r.Source.Timeline)
		return left
	case now.Slot != nil && now.Slot.ConfirmedFlush <= facts.Durable():
		return now.Slot.ConfirmedFlush
	}
	return 0
}

// keepsNumbers reports whether the OID and the column numbers in the versions of a table mean the same in now. The
// source is known to have had the versions up to the ID survived. What only later ones have must still have its name.
func keepsNumbers(versions []*row.Schema, survived uint32, now *row.Schema) bool {
	isTable, certain, names := false, int16(0), map[int16][]string{}
	for _, s := range versions {
		if s.Width > now.Width {
			return false
		}
		if s.ID <= survived {
			certain = max(certain, s.Width)
		}
		isTable = isTable || s.ID <= survived || s.QualifiedName() == now.QualifiedName()
		for _, c := range s.Columns {
			names[c.Number] = append(names[c.Number], c.Name)
		}
	}
	return isTable && !slices.ContainsFunc(now.Columns, func(c row.Column) bool {
		return c.Number > certain && names[c.Number] != nil && !slices.Contains(names[c.Number], c.Name)
	})
}

// recordLosses ends the eras of the lost tables, and then records the server.
func (c catalogCheck) recordLosses(ctx context.Context, l catalogLosses) error {
	if l.seen == nil {
		return nil
	}
	if err := c.source.stores.Registry.End(ctx, l.tables); err != nil {
		return err
	}
	if len(l.tables) > 0 {
		c.source.log.Warn("tables are matched by their last names, because the source may have lost their migrations", "oids", l.tables)
	}
	return l.seen.write(ctx, c.source.stores.Control)
}

// releaseLost is recordLosses for a start, which also ends the capture of these tables.
func (c catalogCheck) releaseLost(ctx context.Context, l catalogLosses) error {
	if err := c.recordLosses(ctx, l); err != nil {
		return err
	}
	return ingest.ReleaseEnded(ctx, c.source.stores.Control, c.source.stores.Registry)
}
