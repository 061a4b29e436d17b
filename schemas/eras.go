package schemas

import (
	"context"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/control"
)

const (
	keyEnds    = "schema-ends"
	endsFormat = 1
)

// eraEnd is the end of a table whose OID and column numbers the source may use again: see row.Schema.Era.
type eraEnd struct {
	Until  uint32 `json:"until"`  // the highest ID of any definition at that time
	Latest uint32 `json:"latest"` // the ID of the table's latest definition
}

type storedEnds struct {
	Format int                 `json:"format"`
	Ends   map[uint32][]eraEnd `json:"ends"` // by OID and era
}

// End ends the eras of tables. Their definitions stay, and the next one with such an OID is of another table. Tables
// that have ended already are skipped.
func (r *Registry) End(ctx context.Context, oids []uint32) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	next := r.known.Load().clone()
	ends, changed := maps.Collect(maps.All(next.ends)), false
	for _, oid := range oids {
		if s := next.latest[oid]; s != nil && s.Era == len(ends[oid]) {
			ends[oid], changed = append(slices.Clip(ends[oid]), eraEnd{uint32(len(next.byID) - 1), s.ID}), true
		}
	}
	if !changed {
		return nil
	}
	if err := jsonrecord.Write(ctx, r.store, keyEnds, storedEnds{endsFormat, ends}); err != nil {
		return err
	}
	next.setEnds(ends)
	r.known.Store(next)
	return nil
}

// Ended reports whether the era of a registered definition has ended.
func (r *Registry) Ended(s *row.Schema) bool { return s.Era < len(r.known.Load().ends[s.OID]) }

// Era is Versions and Latest for the era of a registered definition.
func (r *Registry) Era(s *row.Schema) (versions []*row.Schema, latest *row.Schema) {
	d := r.known.Load()
	if ends := d.ends[s.OID]; s.Era < len(ends) {
		return d.era(s.OID, s.Era), d.byID[ends[s.Era].Latest]
	}
	return d.era(s.OID, s.Era), d.latest[s.OID]
}

// Lineage returns the definitions of the last era of a table, after those of the ended tables whose name it has taken.
// A definition without numbers stands between two tables, so that their columns are matched by name.
func (r *Registry) Lineage(oid uint32) []*row.Schema {
	d := r.known.Load()
	if d.latest[oid] == nil {
		return nil
	}
	list := d.era(oid, d.latest[oid].Era)
	for {
		var last eraEnd
		for _, end := range d.endsByName[row.NameOf(list[0])] {
			if end.Until < list[0].ID && end.Latest > last.Latest {
				last = end
			}
		}
		if last.Latest == 0 {
			return list
		}
		between := clone(d.byID[last.Latest])
		between.Width = 0
		for i := range between.Columns {
			between.Columns[i].Number = 0
		}
		list = slices.Concat(d.era(between.OID, between.Era), []*row.Schema{d.byID[last.Latest], between}, list)
	}
}

func (d *definitions) era(oid uint32, era int) []*row.Schema {
	return slices.DeleteFunc(slices.Clone(d.tables[oid]), func(s *row.Schema) bool { return s.Era != era })
}

// current returns the definitions with an OID whose era has not ended.
func (d *definitions) current(oid uint32) []*row.Schema { return d.era(oid, len(d.ends[oid])) }

func (d *definitions) setEnds(ends map[uint32][]eraEnd) {
	d.ends, d.endsByName = ends, map[row.TableName][]eraEnd{}
	for _, list := range ends {
		for _, end := range list {
			name := row.NameOf(d.byID[end.Latest])
			d.endsByName[name] = append(d.endsByName[name], end)
		}
	}
}

// readEnds reads the ends, and sets the eras of definitions that were just read.
func (d *definitions) readEnds(ctx context.Context, store control.Store, added []*row.Schema) error {
	var stored storedEnds
	if found, err := jsonrecord.Read(ctx, store, keyEnds, endsFormat, &stored); !found {
		return err
	}
	for oid, list := range stored.Ends { // another process may have stored more since the definitions were read
		stored.Ends[oid] = slices.DeleteFunc(list, func(end eraEnd) bool { return int(end.Until) >= len(d.byID) })
	}
	d.setEnds(stored.Ends)
	for _, s := range added {
		for _, end := range d.ends[s.OID] {
			if end.Until < s.ID {
				s.Era++
			}
		}
	}
	return nil
}
