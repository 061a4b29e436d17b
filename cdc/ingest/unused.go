package ingest

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/journal"
)

// clearUnused gives changes the definitions with which they are stored, and removes the values of unused columns.
func (p *Pump) clearUnused(ctx context.Context, txs []cdc.Transaction) (err error) {
	var sent, stored *row.Schema
	clears := false
	for i := range txs {
		for k := range txs[i].Changes {
			c := &txs[i].Changes[k]
			if c.Schema == nil || p.registry == nil {
				continue
			}
			if c.Schema != sent {
				sent = c.Schema
				if stored, p.partial[sent.OID], err = p.registry.Storing(ctx, sent); err != nil {
					return err
				}
				clears = slices.ContainsFunc(stored.Columns, func(c row.Column) bool { return c.Unused() })
			}
			if c.Schema = stored; clears {
				c.Before, c.After = stored.WithoutUnused(c.Before), stored.WithoutUnused(c.After)
			}
		}
	}
	return nil
}

// isEmpty reports whether a part is a whole transaction without events.
func isEmpty(p journal.Part) bool { return len(p.Events) == 0 && p.First == 0 && p.Complete }

// withoutEmptied removes the transactions whose updates were all dropped, except for the last part.
func withoutEmptied(parts []journal.Part) []journal.Part {
	last := len(parts) - 1
	if !slices.ContainsFunc(parts[:last], isEmpty) {
		return parts
	}
	return append(slices.DeleteFunc(slices.Clone(parts[:last]), isEmpty), parts[last]) // events point into parts
}

// appendEmptied appends the last transaction whose updates were all dropped, before a later position becomes durable.
// If the source sent it again, it would otherwise look like a new transaction of a restored source.
func (p *Pump) appendEmptied(ctx context.Context) error {
	part := p.emptied
	if p.emptied = nil; part == nil {
		return nil
	}
	offset, err := p.journal.Append(ctx, []journal.Part{*part})
	if err == nil {
		err = p.mirror.Begin().Commit(offset, part.EndLSN, true)
	}
	return wrapped(fmt.Sprintf("append transaction %d at %v", part.XID, part.CommitLSN), err)
}

// withSwitchesOf returns a definition of the catalog with the unused columns of the registered one.
func withSwitchesOf(catalog, registered *row.Schema) *row.Schema {
	with := *catalog
	with.Columns = slices.Clone(catalog.Columns)
	for i, c := range registered.Columns {
		if c.Switches > 0 {
			with.Columns[i].Switches, with.Columns[i].Missing = c.Switches, nil
		}
	}
	return &with
}

// withSwitched adds to a task the columns that were loaded or released between two definitions. It reports whether there
// are any.
func (r recoveryTask) withSwitched(was, now *row.Schema) (recoveryTask, bool) {
	var numbers []int16
	loaded := map[string]int16{} // none has a former column, so views that use one have no earlier documents
	for _, c := range now.Columns {
		at, _ := was.Place(&c)
		if at >= 0 && was.Columns[at].Switches != c.Switches || at < 0 && c.Switches > 1 {
			if numbers = append(numbers, c.Number); !c.Unused() {
				loaded[c.Name] = 0
			}
		}
	}
	if len(numbers) == 0 {
		return r, false
	}
	why := "unused columns are removed from the mirror"
	if len(loaded) > 0 {
		why = "it was stored without " + strings.Join(slices.Sorted(maps.Keys(loaded)), ", ")
	}
	return r.withColumns(why, numbers, loaded), true
}
