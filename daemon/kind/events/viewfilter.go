package events

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// storedFilter is the form of consumers.Selection.Filter.
type storedFilter struct {
	When    string `json:"when,omitempty"`
	Pattern any    `json:"pattern,omitempty"`
}

func filterText(c *config.Consumer) (string, error) {
	text, err := json.Marshal(storedFilter{c.When, c.Pattern})
	return string(text), err
}

func parseFilter(text string) (*relay.Route, error) {
	var f storedFilter
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	if err := d.Decode(&f); err != nil {
		return nil, err
	}
	return relay.NewRoute(relay.Rules{When: f.When, Pattern: f.Pattern})
}

// viewReader reads a view for one consumer. It returns no documents that have a secret, or that the consumer's filter
// would misread. It implements consumers.ViewState.
type viewReader struct {
	*viewLedger
	rules relay.Rules

	mu      sync.Mutex
	own     *kind.Definition // the newest one with these rules; its Value is the file of the view
	checked viewVersions
	unfit   error             // of checked
	secrets map[string]string // the secret column that each definition shows, by its hash
}

// readerOf returns the reader of a consumer's view, or nil if it has none.
func readerOf(c *consumerObjects, spec *consumerSpec) *viewReader {
	if spec.View == "" {
		return nil
	}
	rules := consumerRules(&spec.Consumer)
	rules.Key, rules.Topic = "", ""
	return &viewReader{viewLedger: c.ledgerOf(spec), rules: rules, own: spec.definition, secrets: map[string]string{}}
}

// feed returns the feed of the consumer, and what is left of its route. It sets which events its projector hands on.
func (r *viewReader) feed(cfg *stream.Config, route *relay.Route, sender *consumers.Sender) (*consumers.DocumentFeed, *relay.Route) {
	f := &consumers.DocumentFeed{View: r.view, Table: r.name, Source: r.host.Source, State: r, Resend: sender.Restart, Refiltered: sender.Refiltered}
	if earlier, err := parseFilter(sender.Earlier()); err == nil { // without it, all documents are sent
		f.Earlier, _ = earlier.Split()
	}
	f.Selects, route = route.Split()
	cfg.Select = func() func(*event.Event) bool { return f.IsOfLedger }
	return f, route
}

func (r *viewReader) Documents(ctx context.Context, ids []string) (map[string][]byte, error) {
	found, from, err := r.Read(ctx, ids)
	if err != nil {
		return nil, err
	}
	return found, r.check(from)
}

// addTo adds the lag of the view, and why no documents are sent, to the status of a consumer. r is nil if that has no view.
func (r *viewReader) addTo(s projectors.Status) projectors.Status {
	if r == nil {
		return s
	}
	view, live := r.status(), r.Live()
	if _, served := r.compiled(); served != nil && live.Number != view.Generation { // the ledger learns of a promotion later
		live = sink.Info{Hash: served.Hash()}
	}
	s.LagSeconds = max(s.LagSeconds, view.LagSeconds)
	switch problem, unfit := r.problem(), r.check(live); {
	case s.State == projectors.StateStopped:
	case problem != "":
		s.State, s.Error = projectors.StateRetrying, problem
	case unfit != nil && view.Generation != 0:
		s.State, s.Error = projectors.StateWaiting, unfit.Error()
		s.Hint = "unless a build or a migration is under way, make the view's file and the consumer agree, and run `lanternist apply`"
	}
	return s
}

// check returns an error that wraps consumers.ErrUnfitView if the consumer must not get the documents of a generation.
func (r *viewReader) check(generation sink.Info) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	// An apply that changes only the view does not replace the consumer.
	if next := r.host.State().ObjectStatus(r.own.Name).Target; next != nil && next.Same(&r.own.Object) {
		r.own = next
	} else if next != nil && len(r.rules.DocumentPaths()) > 0 { // the view may have switched already
		return fmt.Errorf("%w: the consumer is being changed", consumers.ErrUnfitView)
	}
	now := viewVersions{cfg: r.host.ConfigInForce(), hash: generation.Hash, stored: generation.Definition, paused: len(r.status().Paused) > 0}
	now.file, _ = r.own.Value.(*views.Definition)
	if now.wanted, now.served = r.compiled(); now != r.checked {
		r.checked, r.unfit = now, nil
		if why := now.misfit(r.rules); why != "" {
			r.unfit = fmt.Errorf("%w: in the live generation of view %s, %s", consumers.ErrUnfitView, r.view, why)
		}
		for _, v := range now.compiled() {
			r.secrets[v.Hash()] = shownSecret(now.cfg, v, r.host.Registry)
		}
		if column := r.secrets[now.hash]; column != "" {
			r.unfit = fmt.Errorf("%w: view %s shows a secret: %w", consumers.ErrUnfitView, r.view, row.SecretError(column))
		}
	}
	return r.unfit
}

func (l *viewLedger) compiled() (wanted, served *views.View) {
	return l.host.State().CompiledView(l.view, sinks.Postgres)
}

// viewVersions holds the inputs of viewReader.check, which caches its result. Each pointer may be nil.
type viewVersions struct {
	cfg            *config.Config
	file           *views.Definition // that the filter was applied with
	hash, stored   string            // of the generation
	wanted, served *views.View
	paused         bool
}

func (v viewVersions) compiled() []*views.View {
	return slices.DeleteFunc([]*views.View{v.wanted, v.served}, func(c *views.View) bool { return c == nil })
}

// misfit returns why rules would misread the documents of the generation, or "".
func (v viewVersions) misfit(rules relay.Rules) string {
	paths := rules.DocumentPaths()
	if len(paths) == 0 {
		return ""
	}
	compiled := v.compiled()
	var live *views.Definition
	if i := slices.IndexFunc(compiled, func(c *views.View) bool { return c.Hash() == v.hash }); i >= 0 {
		live = compiled[i].Declared()
	} else if defs, err := views.ParseStored("stored definition", v.stored); err == nil && len(defs) == 1 {
		live = defs[0]
	} else {
		return "the fields are not known"
	}
	text := fmt.Sprint(rules.When, rules.Pattern, rules.Headers)
	if slices.Contains(paths, "") { // any word may name a field
		paths = append(paths, words.FindAllString(text, -1)...)
	}
	for _, path := range paths {
		if v.file != nil && !v.file.SameValue(live, path, text) {
			return "the field " + cmp.Or(path, "data.document") + " is missing or defined differently"
		}
	}
	// A migration may have changed the type of a field. Just after a promotion, documents come from the earlier generation.
	if v.served != nil && v.served.Hash() != v.hash || v.paused && v.file != nil && v.file.Source() != live.Source() {
		return "the fields may be those from before a migration"
	}
	for _, c := range compiled {
		if slices.ContainsFunc(paths, func(path string) bool { return !c.Declared().SameValue(live, path, text) }) {
			continue // it says nothing about these fields of the generation
		}
		if problems := rules.CheckForView(c.Fields()); len(problems) > 0 {
			return problems[0]
		}
		for _, path := range paths {
			if column := droppedColumn(c, c.Fields(), path, text); column != "" {
				return "the field " + path + " shows the dropped column " + column
			}
		}
	}
	return ""
}

var words = regexp.MustCompile(`\w+`)

// droppedColumn returns the dropped column that a path shows among some fields of a view, or "". Of the members of a
// joined object at the path, only those count that a text names.
func droppedColumn(v *views.View, fields []views.Field, path, text string) (column string) {
	for _, f := range fields {
		isRead := strings.HasPrefix(path+".", f.Path+".") || strings.HasPrefix(f.Path, path+".") && slices.Contains(words.FindAllString(text, -1), f.Name)
		if isRead && len(f.Children) > 0 {
			column = cmp.Or(column, droppedColumn(v, f.Children, path, text))
		} else if isRead {
			column = cmp.Or(column, v.DroppedColumn(f.Path))
		}
	}
	return column
}

// FilteredFields returns the paths that the filters of a view's consumers read.
func FilteredFields(cfg *config.Config, view string) (paths []string) {
	for _, c := range cfg.Events.Consumers {
		if c.View == view {
			paths = append(paths, consumerRules(&c).DocumentPaths()...)
		}
	}
	return paths
}
