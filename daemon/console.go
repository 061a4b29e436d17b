package daemon

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/front"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

// consoleKind gives the API the components that the web console needs.
func consoleKind() kindEntry {
	return kindEntry{open: func(_ context.Context, h *host) (kind.Service, error) {
		return kind.Service{Expose: func(parts *httpapi.Parts) error {
			parts.Designer, parts.Events = &designer{host: h}, h.pump.Events
			return nil
		}}, nil
	}}
}

// foreignKeysTimeout bounds the query for foreign keys, including the wait for other such queries.
const foreignKeysTimeout = 10 * time.Second

// DraftFile is used instead of a file name in messages about a definition that is not saved.
const DraftFile = "definition"

// designer implements httpapi.Designer.
type designer struct {
	host     *host
	querying sync.Mutex // so that requests use at most one connection to the source
	saving   sync.Mutex
}

func (d *designer) Tables() []*row.Schema {
	return slices.SortedFunc(slices.Values(slices.DeleteFunc(d.host.state.get().tables.usable(), isLedger)), func(a, b *row.Schema) int {
		return cmp.Compare(a.QualifiedName(), b.QualifiedName())
	})
}

func (d *designer) ForeignKeys(ctx context.Context) ([]cdc.ForeignKey, error) {
	ctx, cancel := context.WithTimeout(ctx, foreignKeysTimeout)
	defer cancel()
	d.querying.Lock()
	defer d.querying.Unlock()
	conn, err := cdc.Connect(ctx, d.host.thisSource())
	if err != nil {
		return nil, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	var oids []uint32
	for _, s := range d.host.state.get().tables.captured() {
		oids = append(oids, s.OID)
	}
	return cdc.ForeignKeysOf(ctx, conn, oids)
}

func (d *designer) Sections() []string {
	open := d.host.Sinks.Names()
	return slices.DeleteFunc([]string{sinks.Search, sinks.Cache}, func(section string) bool {
		return !slices.Contains(open, section) && !slices.Contains(open, sinks.Postgres)
	})
}

func (d *designer) Compile(ctx context.Context, text string) (*views.View, error) {
	defs, parsing := views.Parse(DraftFile, []byte(text))
	if len(defs) > 1 {
		return nil, views.Problems{{File: DraftFile, Line: defs[1].Line, Text: "a second view is declared here; send one view at a time"}}
	}
	inForce := cmp.Or(d.host.state.get().config, d.host.Config)
	useModels(inForce, defs)
	compiled, compiling := views.CompileContext(ctx, withPrecedents(d.host.state.get(), d.host.Registry, defs...), d.Tables())
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if len(compiled) > 0 {
		compiling = errors.Join(d.host.Sinks.Names().MissingSinks(compiled[0], d.host.Config.File), checkEmbeddings(inForce, d.host.Registry, compiled))
	}
	var problems views.Problems
	for _, err := range []error{parsing, compiling} {
		if some, ok := errors.AsType[views.Problems](err); ok {
			problems = append(problems, some...)
		} else if err != nil {
			problems = append(problems, views.Problem{File: DraftFile, Line: 1, Text: err.Error()})
		}
	}
	if len(problems) > 0 {
		slices.SortStableFunc(problems, func(a, b views.Problem) int { return cmp.Compare(a.Line, b.Line) })
		return nil, problems
	}
	return compiled[0], nil
}

// Plan returns what apply would do if this view were the only change of the configuration.
func (d *designer) Plan(v *views.View, rows map[uint32]int64) *plan.Plan {
	deployed := d.host.deployed()
	compiled := d.host.state.get().keepServed([]*views.View{v})
	wanted := *deployed
	wanted.Tables = slices.Clone(deployed.Tables)
	for i, table := range wanted.Tables {
		if n, ok := rows[table.OID]; ok {
			wanted.Tables[i].Rows = n
		}
	}
	wanted.Folds = slices.Concat(deployed.Folds, events.FoldsOf(compiled))
	wanted.Projectors = slices.DeleteFunc(slices.Clone(deployed.Projectors), func(p plan.Projector) bool { return p.View == v.Name() })
	for _, sink := range d.host.Sinks.Names().Of(v) {
		wanted.Projectors = append(wanted.Projectors, plan.Describe(compiled[0], sink))
	}
	return plan.New(deployed, &wanted, plan.Options{})
}

func (d *designer) Editable() bool { return d.host.Config.Views.Editable }

// Save implements httpapi.Designer. In a cluster, it writes the file on the node that was asked.
func (d *designer) Save(ctx context.Context, view, text string, replace bool) (string, error) {
	d.saving.Lock()
	defer d.saving.Unlock()
	if err := d.host.past.CheckName(view); err != nil {
		return "", refuseSave("%v", err)
	}
	if l := d.host.leader; l != nil && front.Origin(ctx) != "" {
		return l.Peers.SaveView(ctx, view, text, replace)
	}
	cfg, err := config.Load(d.host.Config.File) // views.files may have changed since the start
	if err != nil {
		return "", refuseSave("%v", err)
	}
	return SaveView(cfg, view, text, replace)
}

// SaveView writes the file of a view, whose name is valid. See httpapi.Designer.
func SaveView(cfg *config.Config, view, text string, replace bool) (string, error) {
	defs, err := ParseViews(cfg)
	if err != nil {
		return "", refuseSave("correct the existing views first: %v", err)
	}
	return writeViewFile(cfg, defs, view, text, replace)
}
