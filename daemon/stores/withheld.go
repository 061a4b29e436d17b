package stores

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/sensitive"
	"github.com/lanternist/lanternist/delivery/audit"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/views"
)

// These keys record which columns have been removed from the dead letters of events.
const (
	keyStripped        = "engine/stripped-definitions" // the IDs of the definitions with withheld values
	keyStrippedSecrets = "engine/stripped-secrets"     // the secrets that are stored
)

// Withholding has the definitions with which stored events are read. A column that is excluded now, or is a secret that
// is no longer stored, is row.Column.Withheld in all of them. Any other secret is row.Column.Secret.
type Withholding struct {
	registry *schemas.Registry
	now      atomic.Pointer[columnList]
}

// columnList decides which columns leave the daemon.
type columnList struct {
	cfg      *config.Config
	secrets  sensitive.Secrets
	entries  sensitive.Columns // of source.exclude_columns
	excludes func(*row.Schema, *row.Column) bool
	cached   sync.Map // of *reading, by a definition and the latest one of its table
}

// reading is a definition in which the withheld and the secret columns are marked.
type reading struct {
	schema            *row.Schema
	excluded, secrets []string // names of columns, which need not be stored
}

// NewWithholding returns a Withholding with the secrets of a configuration. ReadExclusions adds the excluded columns.
func NewWithholding(cfg *config.Config, registry *schemas.Registry) *Withholding {
	w := &Withholding{registry: registry}
	w.now.Store(&columnList{cfg: cfg, secrets: sensitive.SecretsOf(cfg), excludes: func(*row.Schema, *row.Column) bool { return false }})
	return w
}

// Schema implements journal.Schemas.
func (w *Withholding) Schema(id uint32) (*row.Schema, bool) {
	s, ok := w.registry.Schema(id)
	if !ok {
		return nil, false
	}
	return w.read(s).schema, true
}

func (w *Withholding) read(s *row.Schema) *reading {
	list := w.now.Load()
	latest, _ := w.registry.Latest(s.OID)
	as, ok := list.cached.Load([2]*row.Schema{s, latest})
	if !ok {
		as, _ = list.cached.LoadOrStore([2]*row.Schema{s, latest}, list.apply(s, w.registry))
	}
	return as.(*reading)
}

// apply returns the reading of s. That has s itself if s stores no withheld or secret column.
func (l *columnList) apply(s *row.Schema, registry *schemas.Registry) *reading {
	versions, latest := registry.Era(s)
	latest = cmp.Or(latest, s)
	if !registry.Ended(s) {
		versions = append(registry.Lineage(s.OID), versions...)
	}
	r := &reading{schema: l.secrets.Mark([]*row.Schema{s}, versions...)[0], excluded: l.entries.Of(s)}
	for i := range s.Columns {
		c, table, now := &r.schema.Columns[i], s, &s.Columns[i]
		if slices.Contains(s.Key, i) {
			continue
		}
		if at, _ := latest.Locate(c); at >= 0 {
			table, now = latest, &latest.Columns[at]
		}
		excluded := l.excludes(table, now)
		if excluded {
			r.excluded = append(r.excluded, c.Name)
		} else if l.secrets.Has(c, versions) {
			r.secrets = append(r.secrets, c.Name)
		}
		if c.Unused() && views.IsSecret(s, *c) {
			continue
		}
		if c.Withheld = excluded || now.Unused() && views.WasSecret(now, versions); c.Withheld {
			c.Switches, c.Missing = c.Switches|1, nil
		}
	}
	if slices.Equal(r.schema.Columns, s.Columns) {
		r.schema = s
	}
	return r
}

// InEvents returns the definition that the events of a registered one have.
func (w *Withholding) InEvents(table *row.Schema) *row.Schema {
	if as, ok := w.Schema(table.ID); ok {
		return as
	}
	return table
}

// IsSecret reports whether a column of a registered definition is row.Column.Secret in the latest one.
func (w *Withholding) IsSecret(table *row.Schema, c *row.Column) bool {
	_, latest := w.registry.Era(table)
	latest = w.InEvents(cmp.Or(latest, table))
	at, _ := latest.Locate(c)
	return at >= 0 && latest.Columns[at].Secret
}

// Secrets returns the names of the secret columns of a registered definition, stored or not.
func (w *Withholding) Secrets(table *row.Schema) []string { return w.read(table).secrets }

// Excluded returns the names that the excluded columns of a table have in a registered definition, or in the settings.
func (w *Withholding) Excluded(table *row.Schema) []string { return w.read(table).excluded }

// Definitions returns all registered definitions.
func (w *Withholding) Definitions() (all []*row.Schema) {
	for _, table := range w.registry.Tables() {
		all = append(all, w.registry.Versions(table.OID)...)
	}
	return all
}

// Withheld returns the excluded and the secret columns of all tables, under all their names.
func (w *Withholding) Withheld() audit.Withheld {
	all, definitions := audit.Withheld{}, w.Definitions()
	for _, table := range definitions {
		r := w.read(table)
		for _, name := range slices.Concat(r.excluded, r.secrets) {
			all[audit.Column{Of: table.QualifiedName(), Name: name}] = nil
		}
	}
	for _, table := range definitions {
		of := table.QualifiedName()
		for _, c := range w.read(table).schema.Columns {
			if sent, ok := all[audit.Column{Of: of, Name: c.Name}]; ok && !c.Omitted() {
				all[audit.Column{Of: of, Name: c.Name}] = append(sent, table.Version)
			}
		}
	}
	return all
}

// Review puts the reviewed columns of a configuration in force, also for stored events.
func Review(s *Stores, cfg *config.Config) {
	was, secrets := s.Withholding.now.Load(), sensitive.SecretsOf(cfg)
	s.Withholding.now.Store(&columnList{cfg: cfg, secrets: secrets, entries: was.entries, excludes: was.excludes})
	if s.Journal != nil && !reflect.DeepEqual(secrets, was.secrets) {
		s.Journal.Forget()
	}
}

// ReadExclusions applies source.exclude_columns, with the columns that it has matched so far, to stored events. Nothing
// may read those meanwhile.
func ReadExclusions(ctx context.Context, s *Stores) error {
	if s.Withholding == nil {
		return nil
	}
	was := s.Withholding.now.Load()
	entries := was.cfg.Source.ExcludeColumns
	if len(entries)+len(was.entries) == 0 {
		return nil
	}
	next := &columnList{cfg: was.cfg, secrets: was.secrets, entries: sensitive.ParseColumns(entries)}
	memory, err := ingest.ReadColumnMemory(ctx, s.Control)
	if err == nil {
		next.excludes, err = memory.Excludes(entries, s.Registry.Ended)
		s.Withholding.now.Store(next)
	}
	return err
}

// ForgetWithheld removes the values of newly withheld and secret columns from the journal's memory, and from the payloads
// and reasons of the dead letters of events.
func ForgetWithheld(ctx context.Context, s *Stores) error {
	if s.Withholding == nil {
		return nil
	}
	strip := func([]string) error {
		s.Journal.Forget()
		_, err := s.Letters.Strip(ctx, func(l *deadletter.Letter) bool { return l.Generation == 0 })
		return err
	}
	var ids []uint32
	var secrets []string
	for _, stored := range s.Withholding.Definitions() {
		read := s.Withholding.InEvents(stored)
		if !slices.EqualFunc(read.Columns, stored.Columns, func(a, b row.Column) bool { return a.Unused() == b.Unused() }) {
			ids = append(ids, stored.ID)
		}
		for _, c := range read.Columns {
			if c.Secret && !c.Withheld {
				secrets = append(secrets, stored.QualifiedName()+"."+c.Name)
			}
		}
	}
	if err := OnNew(ctx, s, keyStrippedSecrets, secrets, strip); err != nil {
		return err
	}
	slices.Sort(ids)
	done, _, err := s.Control.Get(ctx, keyStripped)
	if err != nil || len(ids) == 0 || string(done) == fmt.Sprint(ids) {
		return err
	}
	if err := strip(nil); err != nil {
		return err
	}
	return s.Control.Put(ctx, keyStripped, fmt.Append(nil, ids))
}

// OnNew calls do with the names that the control store lacks under a key, if there are any. Then it stores the names.
func OnNew(ctx context.Context, s *Stores, key string, names []string, do func(added []string) error) error {
	var done []string
	text, found, err := s.Control.Get(ctx, key)
	if err == nil && found {
		err = json.Unmarshal(text, &done)
	}
	if err != nil {
		return fmt.Errorf("read %s: %w", key, err)
	}
	if names = slices.Compact(slices.Sorted(slices.Values(names))); slices.Equal(names, done) {
		return nil
	}
	isDone := func(name string) bool { _, has := slices.BinarySearch(done, name); return has }
	if added := slices.DeleteFunc(slices.Clone(names), isDone); len(added) > 0 {
		if err := do(added); err != nil {
			return err
		}
	}
	text, _ = json.Marshal(names) // they are texts
	return s.Control.Put(ctx, key, text)
}
