package follow

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
	"github.com/lanternist/lanternist/schemas"
)

// Former is a past or present name of a captured table.
type Former struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	OID       uint32 `json:"oid"`  // of the last table that had it; 0 if its era has ended
	Last      string `json:"last"` // the last known qualified name of that table
}

// Tables has the past and present names of captured tables, by qualified name.
type Tables map[string]Former

// TablesOf returns the names in a registry. The tables with the OIDs in lost count as ended.
func TablesOf(registry *schemas.Registry, lost ...uint32) Tables {
	all, ids := Tables{}, map[string]uint32{}
	for _, latest := range registry.Tables() {
		for _, s := range registry.Versions(latest.OID) {
			if name := s.QualifiedName(); s.ID > ids[name] {
				_, last := registry.Era(s)
				former := Former{s.Namespace, s.Name, s.OID, last.QualifiedName()}
				if registry.Ended(s) || slices.Contains(lost, s.OID) {
					former.OID = 0
				}
				all[name], ids[name] = former, s.ID
			}
		}
	}
	return all
}

// Difference is an entry of source.tables that no longer fits the database.
type Difference struct{ What, Fix string }

// Read is Current with the tables that the source has.
func (t Tables) Read(ctx context.Context, source cdc.Config, configured []string) ([]string, []Difference, error) {
	existing, err := listTables(ctx, source)
	if err != nil {
		return configured, nil, err
	}
	names, differences := t.Current(configured, existing)
	return names, differences, nil
}

func listTables(ctx context.Context, source cdc.Config) ([]*row.Schema, error) {
	conn, err := cdc.Connect(ctx, source)
	if err != nil {
		return nil, fmt.Errorf("look at the source: %w", err)
	}
	defer conn.Close(context.WithoutCancel(ctx))
	existing, err := ingest.ListTables(ctx, conn)
	if err != nil {
		return nil, fmt.Errorf("look at the source: %w", err)
	}
	return existing, nil
}

// Current returns the entries of source.tables without those whose tables are all gone, and with the present names of
// renamed tables. An entry that has never matched a table stays, so that it is reported.
func (t Tables) Current(configured []string, existing []*row.Schema) (names []string, differences []Difference) {
	covered, vacant := matcher(configured...), t.vacant(existing)
	for _, entry := range configured {
		matches, known, moved := matcher(entry), false, false
		for _, v := range vacant {
			if !matches(v.was) {
				continue
			}
			known = true
			if v.now == nil || covered(v.now) || tablename.HasSchemaPattern(entry) && v.now.Namespace != v.was.Namespace {
				continue // a renamed schema is another tenant
			}
			moved, names = true, Union(names, cdc.TableNames([]*row.Schema{v.now}))
			differences = append(differences, Difference{
				fmt.Sprintf("table %s is now %s, and is still captured", v.was.QualifiedName(), v.now.QualifiedName()),
				fmt.Sprintf("write %s in source.tables", v.now.QualifiedName()),
			})
		}
		if !known || slices.ContainsFunc(existing, matches) {
			names = append(names, entry)
		} else if !moved {
			differences = append(differences, Difference{entry + " no longer matches a table", "remove it from source.tables"})
		}
	}
	if len(names) == 0 {
		return configured, nil
	}
	return names, differences
}

// vacancy is a former name that no table has. now is the table that the name stands for, or nil.
type vacancy struct{ was, now *row.Schema }

func (t Tables) vacant(existing []*row.Schema) (list []vacancy) {
	byName, byOID := map[string]*row.Schema{}, map[uint32]*row.Schema{}
	for _, s := range existing {
		byName[s.QualifiedName()], byOID[s.OID] = s, s
	}
	for name, was := range t {
		if byName[name] != nil {
			continue
		}
		v := vacancy{was: &row.Schema{Namespace: was.Namespace, Name: was.Name}}
		// A dropped table passes its last name to a replacement, which may have been renamed, too.
		for seen := map[Former]bool{}; v.now == nil && !seen[was]; was = t[was.Last] {
			v.now, seen[was] = cmp.Or(byOID[was.OID], byName[was.Last]), true
		}
		list = append(list, v)
	}
	slices.SortFunc(list, func(a, b vacancy) int { return cmp.Compare(a.was.QualifiedName(), b.was.QualifiedName()) })
	return list
}

// Wanted returns the tables among the named ones that are captured without an apply: those of tenants, those that have
// the name of a captured table, and the needed ones. Any other new table may have secrets, so a person decides.
func (t Tables) Wanted(names, needed []string, existing []*row.Schema) []*row.Schema {
	patterns := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !tablename.HasSchemaPattern(name) })
	covered, ofTenant, isNeeded := matcher(names...), matcher(patterns...), matcher(needed...)
	return slices.DeleteFunc(slices.Clone(existing), func(s *row.Schema) bool {
		_, known := t[s.QualifiedName()]
		return !covered(s) || !known && !ofTenant(s) && !isNeeded(s)
	})
}

// matcher is cdc.Captures. Invalid names match nothing; the check of the source reports them.
func matcher(names ...string) func(*row.Schema) bool {
	matches, err := cdc.Captures(names)
	return func(s *row.Schema) bool { return err == nil && matches(s) }
}

// Union returns a followed by the names that only b has.
func Union(a, b []string) []string {
	return slices.Concat(a, slices.DeleteFunc(slices.Clone(b), func(name string) bool { return slices.Contains(a, name) }))
}

// OfDroppedSchemas returns the OIDs of the dropped tables in whose schemas no captured table is left.
func OfDroppedSchemas(states []ingest.TableState, registry *schemas.Registry) (oids []uint32) {
	inUse := map[string]bool{}
	for _, state := range states {
		if state.Now != nil {
			inUse[state.Now.Namespace] = true
		}
	}
	for _, state := range states {
		if was, ok := registry.Latest(state.OID); ok && state.Now == nil && !inUse[was.Namespace] {
			oids = append(oids, state.OID)
		}
	}
	return oids
}
