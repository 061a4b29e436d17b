package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/tablename"
	"github.com/lanternist/lanternist/views"
)

// Action is what is done to a part of the deployment.
type Action string

// The actions.
const (
	Add     Action = "add"     // a table is captured and loaded, an index is built, a view is built for the first time
	Rebuild Action = "rebuild" // a view is built by another definition, while readers see the documents of the present one
	Remove  Action = "remove"  // a table is no longer captured, an index is dropped, a view is retired
	Change  Action = "change"  // an object continues with other settings
)

// Stage is one of the two steps of a prepared deployment.
type Stage string

// The stages.
const (
	StagePrepare Stage = "prepare" // tables are captured and views are built
	StageSwitch  Stage = "switch"  // views, access and objects change together
)

// Plan is what has to be done. Each list is in the order in which it is carried out.
type Plan struct {
	// Stage is "" unless the plan belongs to a deployment in two steps.
	Stage Stage `json:"stage,omitempty" enum:"prepare,switch" doc:"prepare: nothing changes for readers. switch: everything changes when the prepared views are up to date."`

	Tables  []TableChange `json:"tables"`
	Indexes []IndexChange `json:"indexes"`
	Views   []ViewChange  `json:"views"`
	// Objects are the consumers, relays, queues and processes. They do not wait for each other or for views.
	Objects []ObjectChange `json:"objects,omitempty"`
	// Access are the keys, issuers, limits and rules. They change first, and together.
	Access []ObjectChange `json:"access,omitempty" doc:"Changed keys, issuers, limits and rules. They are in force when the change has started."`
	// Searches are the settings of views that concern only queries. They change with Access, and build nothing.
	Searches []ObjectChange `json:"searches,omitempty" doc:"Changed synonyms and other settings of searches. They are in force when the change has started."`
	// Exclusions change before tables are added.
	Exclusions []ObjectChange `json:"exclusions,omitempty" doc:"Added and removed entries of source.exclude_columns."`
	// Columns are loaded before the views that use them are built.
	Columns []ObjectChange `json:"columns,omitempty" doc:"The columns that were unused, and are loaded from the source."`
	// Waiting is not part of what is done now. Only the plans of a daemon have it.
	Waiting []Awaited `json:"waiting,omitempty" doc:"The tables and views that do not fit the database. The daemon completes each after its migration."`
	// Restart lists the settings that differ and cannot change while the daemon runs. Other changes do not wait for a
	// restart.
	Restart []SettingChange `json:"restart"`
	// KeepData is set if the documents of removed views stay in the sinks, and removed processes keep their positions.
	KeepData bool `json:"keep_data"`
	// DeleteBacklogs has the names in Options.DeleteBacklogs.
	DeleteBacklogs []string `json:"delete_backlogs,omitempty" doc:"The removed objects whose backlogs are deleted on request."`
	// Kept names the objects that were removed earlier, and whose data is still kept.
	Kept []string `json:"kept,omitempty"`
	// Warnings are about effects that the configuration may not intend, such as an SQL view that is dropped.
	Warnings []string `json:"warnings,omitempty"`
	// Files is a hash of the files that the daemon has read. Only the plans of a daemon have it.
	Files string `json:"files,omitempty" doc:"A hash of the files of configuration, views, folds and processes that the daemon has read."`
}

// Awaited is a table or a view that does not fit the database.
type Awaited struct {
	Name     string   `json:"name"`
	Summary  string   `json:"summary"`
	Problems []string `json:"problems,omitempty"`
}

// TableChange is a table that is captured from now on, or no longer.
type TableChange struct {
	Table
	Action Action `json:"action" enum:"add,remove"`
	// Views are the views that depend on the table. Those of an added table wait for its load. A removed table goes
	// when its views have been rebuilt or removed.
	Views []string `json:"views,omitempty"`
}

// IndexChange is an index of the mirror that is built or dropped.
type IndexChange struct {
	Index
	Table  string `json:"table"`
	Action Action `json:"action" enum:"add,remove"`
	Rows   int64  `json:"rows" doc:"About how many rows are scanned to build it; -1 when that is not known."`
}

// ViewChange is a view that is built, rebuilt or removed in at least one sink.
type ViewChange struct {
	View string `json:"view"`
	// Action is the action in all sinks if it is the same, else Rebuild. Sinks has the action in each.
	Action Action       `json:"action" enum:"add,rebuild,remove"`
	Sinks  []SinkChange `json:"sinks"`
	// Rows is about how many documents are composed, in each sink that is built; -1 when that is not known.
	Rows int64 `json:"rows"`
	// Changes are the differences of the definitions.
	Changes []Edit `json:"changes,omitempty"`
	// Prepared is set if nothing is left to build.
	Prepared bool `json:"prepared,omitempty" doc:"An apply with prepare has built the new definition."`
}

// SinkChange is what is done to a view in one sink.
type SinkChange struct {
	Projector string `json:"projector"`
	Sink      string `json:"sink"`
	Action    Action `json:"action" enum:"add,rebuild,remove"`
	Reason    string `json:"reason"`
	// Generations are deleted from the sink, when the view is removed and its data is not kept.
	Generations []int `json:"generations,omitempty"`
}

// SettingChange is a setting that a restart is needed for.
type SettingChange struct {
	Name       string `json:"name"`
	Deployed   string `json:"deployed"`
	Configured string `json:"configured"`
}

// Options are the options of a plan.
type Options struct {
	KeepData bool // the documents of views that are removed stay in the sinks, and processes keep their positions
	// AllowMissing promotes new generations even if they lack documents of the live ones, which are dead letters.
	AllowMissing bool
	// DeleteBacklogs names removed objects whose data is deleted, separated by commas: "queue.work,relay.hook". All other
	// relays and queues keep theirs.
	DeleteBacklogs string
	// Prepare only builds what a later apply needs.
	Prepare bool
}

// Empty reports whether there is nothing to do. What waits for a restart or a migration is not counted.
func (p *Plan) Empty() bool {
	return len(p.Tables)+len(p.Indexes)+len(p.Views)+len(p.Objects)+len(p.Access)+len(p.Searches)+len(p.Exclusions)+len(p.Columns) == 0
}

// New returns the plan that leads from what is deployed to what is wanted.
func New(deployed, wanted *Deployment, o Options) *Plan {
	p := &Plan{KeepData: o.KeepData, Tables: []TableChange{}, Indexes: []IndexChange{}, Views: []ViewChange{}, Restart: []SettingChange{}}
	if o.DeleteBacklogs != "" {
		p.DeleteBacklogs = strings.Split(o.DeleteBacklogs, ",")
	}
	p.tables(deployed, wanted)
	p.indexes(deployed, wanted)
	p.views(deployed, wanted)
	p.warnOfSQLViews(wanted)
	p.objects(deployed, wanted)
	p.access(deployed, wanted)
	p.exclusions(deployed, wanted)
	p.columns(deployed, wanted)
	p.restart(deployed, wanted)
	return p
}

func (p *Plan) tables(deployed, wanted *Deployment) {
	for _, t := range sorted(wanted.Tables) {
		if _, held := deployed.table(t.OID); !held {
			p.Tables = append(p.Tables, TableChange{Table: t, Action: Add, Views: wanted.viewsOf(t.OID)})
		}
	}
	for _, t := range sorted(deployed.Tables) {
		if _, still := wanted.table(t.OID); !still && !tablename.IsLedger(t.Name) {
			p.Tables = append(p.Tables, TableChange{Table: t, Action: Remove, Views: deployed.viewsOf(t.OID)})
		}
	}
}

func sorted(tables []Table) []Table {
	return slices.SortedFunc(slices.Values(tables), func(a, b Table) int { return strings.Compare(a.Name, b.Name) })
}

func (p *Plan) indexes(deployed, wanted *Deployment) {
	have, want := deployed.indexes(), wanted.indexes()
	for _, ix := range want {
		if !contains(have, ix) {
			t := wanted.named(ix.OID)
			p.Indexes = append(p.Indexes, IndexChange{Index: ix, Table: t.Name, Action: Add, Rows: t.Rows})
		}
	}
	for _, ix := range have {
		if !contains(want, ix) {
			name := cmp.Or(deployed.named(ix.OID).Name, fmt.Sprintf("former table %d", ix.OID)) // a dropped table is not captured
			p.Indexes = append(p.Indexes, IndexChange{Index: ix, Table: name, Action: Remove, Rows: -1})
		}
	}
}

func contains(list []Index, ix Index) bool {
	return slices.ContainsFunc(list, func(other Index) bool { return ix.compare(other) == 0 })
}

func (p *Plan) views(deployed, wanted *Deployment) {
	var added, changed, removed []ViewChange
	for _, name := range viewNames(deployed, wanted) {
		c := p.view(name, deployed, wanted)
		switch {
		case len(c.Sinks) == 0:
		case c.Action == Add:
			added = append(added, c)
		case c.Action == Remove:
			removed = append(removed, c)
		default:
			changed = append(changed, c)
		}
	}
	p.Views = slices.Concat(p.Views, added, changed, removed)
}

// viewNames lists the views of both, each once, sorted.
func viewNames(deployments ...*Deployment) []string {
	var names []string
	for _, d := range deployments {
		for _, projector := range d.Projectors {
			names = append(names, projector.View)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// reasonRespelled is the reason of a change that builds no generation.
const reasonRespelled = "the file now has the new names: the documents stay as they are"

// reasonUpgrade is the reason of a rebuild during which readers may not see the present documents.
const reasonUpgrade = "upgrade: it is rebuilt once, and searches and lookups may get 503 meanwhile"

// view returns the change of one view. It has no sinks if there is nothing to do.
func (p *Plan) view(name string, deployed, wanted *Deployment) ViewChange {
	c := ViewChange{View: name, Rows: -1}
	was, is := ofView(deployed, name), ofView(wanted, name)
	if len(is) > 0 {
		c.Rows = wanted.rootRows(is[0])
	}
	for _, next := range is {
		now, held := deployed.projector(next.Name)
		switch {
		case !held && len(was) == 0:
			c.Sinks = append(c.Sinks, SinkChange{Projector: next.Name, Sink: next.Sink, Action: Add, Reason: "the view is new"})
		case !held:
			c.Sinks = append(c.Sinks, SinkChange{Projector: next.Name, Sink: next.Sink, Action: Add, Reason: "the view is new in this sink"})
			c.note(Differences(was[0].Outline, next.Outline))
		case now.Hash != next.Hash:
			differences := Differences(now.Outline, next.Outline)
			reason := "the definition has changed"
			switch at := slices.Index(differences, Edit{Path: "values", Now: "sql"}); {
			case at >= 0: // only the outlines that an earlier version has stored lack this line
				reason, differences = reasonUpgrade, slices.Delete(differences, at, at+1)
			case slices.Contains(wanted.Respelled, name):
				reason = reasonRespelled
			case onlyIndexesDiffer(now, next):
				reason = reasonReindexed
			case len(differences) == 0:
				reason = "documents are now composed in a different way"
			}
			c.Sinks = append(c.Sinks, SinkChange{Projector: next.Name, Sink: next.Sink, Action: Rebuild, Reason: reason})
			c.note(differences)
		case !slices.Equal(now.Tables, next.Tables):
			c.Sinks = append(c.Sinks, SinkChange{Projector: next.Name, Sink: next.Sink, Action: Rebuild, Reason: "the view was built from another table with the same name"})
		case !views.SameRules(now.Binding, next.Binding):
			c.Sinks = append(c.Sinks, SinkChange{Projector: next.Name, Sink: next.Sink, Action: Rebuild, Reason: "the view compares values by other rules than it was built with"})
		case now.Binding != "" && now.Binding != next.Binding:
			c.Sinks = append(c.Sinks, SinkChange{Projector: next.Name, Sink: next.Sink, Action: Rebuild, Reason: "the view was built from another column with the same name"})
		}
	}
	for _, now := range was {
		if _, still := wanted.projector(now.Name); still {
			continue
		}
		s := SinkChange{Projector: now.Name, Sink: now.Sink, Action: Remove, Reason: "the view was removed from the configuration"}
		if len(is) > 0 {
			s.Reason = "the view is no longer in this sink"
		}
		if !p.KeepData {
			s.Generations = now.Generations
		}
		c.Sinks = append(c.Sinks, s)
	}
	for i, s := range c.Sinks {
		if i > 0 && s.Action != c.Action {
			c.Action = Rebuild
			break
		}
		c.Action = s.Action
	}
	return c
}

// note keeps the first differences that were found, because all sinks have the same definition.
func (c *ViewChange) note(differences []Edit) {
	if len(c.Changes) == 0 {
		c.Changes = differences
	}
}

// ofView lists a view's projectors by sink.
func ofView(d *Deployment, view string) []Projector {
	var all []Projector
	for _, p := range d.Projectors {
		if p.View == view {
			all = append(all, p)
		}
	}
	slices.SortFunc(all, func(a, b Projector) int { return strings.Compare(a.Sink, b.Sink) })
	return all
}

// warnOfSQLViews warns of views that move from Postgres to other engines. Queries may depend on their SQL views.
func (p *Plan) warnOfSQLViews(wanted *Deployment) {
	schema, configured := wanted.setting("postgres.schema")
	for _, c := range p.Views {
		leaves := slices.ContainsFunc(c.Sinks, func(s SinkChange) bool { return s.Sink == "postgres" && s.Action == Remove })
		if !leaves || len(ofView(wanted, c.View)) == 0 {
			continue
		}
		name, effect, fix := schema+"."+c.View, "be dropped", "add postgres: {} to the view"
		if p.KeepData {
			effect = "no longer be updated"
		}
		if !configured {
			name, fix = c.View, "keep the postgres section of the configuration, and "+fix
		}
		p.Warnings = append(p.Warnings, fmt.Sprintf("the SQL view %s will %s, because %s moves to other engines; to keep it, %s", name, effect, c.View, fix))
	}
}

const settingExclusions = "source.exclude_columns"

func (p *Plan) exclusions(deployed, wanted *Deployment) {
	if len(deployed.Settings) == 0 {
		return // nothing runs
	}
	entries := func(d *Deployment) (list []Object) {
		for _, s := range d.Settings {
			if strings.HasPrefix(s.Name, settingExclusions+"[") {
				list = append(list, Object{Name: s.Value, Settings: []Setting{}})
			}
		}
		return list
	}
	p.Exclusions = changesOf(entries(deployed), entries(wanted))
	for i, c := range p.Exclusions {
		p.Exclusions[i].Summary = "excluded; a table that has stored it is loaded again"
		if c.Action == Remove {
			p.Exclusions[i].Summary = "no longer excluded; if it exists, its table is loaded again"
		}
	}
}

// engineSections are the sections of the configuration that a running daemon accepts if it does not have them yet.
var engineSections = []string{"elasticsearch", "redis", "postgres"}

func (p *Plan) restart(deployed, wanted *Deployment) {
	if len(deployed.Settings) == 0 {
		return // nothing runs: whatever is configured is in force at the start
	}
	was := map[string]string{}
	for _, s := range deployed.Settings {
		was[s.Name] = s.Value
	}
	for _, s := range wanted.Settings {
		section, _, _ := strings.Cut(s.Name, ".")
		added := slices.Contains(engineSections, section) && !deployed.hasSection(section)
		if was[s.Name] != s.Value && !added {
			p.Restart = append(p.Restart, SettingChange{Name: s.Name, Deployed: was[s.Name], Configured: s.Value})
		}
		delete(was, s.Name)
	}
	for name, value := range was {
		section, rest, _ := strings.Cut(name, ".")
		if removed := slices.Contains(engineSections, section) && !wanted.hasSection(section); !removed || rest == "url" {
			p.Restart = append(p.Restart, SettingChange{Name: name, Deployed: value})
		}
	}
	p.Restart = slices.DeleteFunc(p.Restart, func(s SettingChange) bool {
		return deployed.isOfObject(s.Name) || wanted.isOfObject(s.Name) || strings.HasPrefix(s.Name, settingExclusions)
	})
	slices.SortFunc(p.Restart, func(a, b SettingChange) int { return cmp.Compare(a.Name, b.Name) })
}

// columns adds the unused columns of the tables that stay, if they are used now.
func (p *Plan) columns(deployed, wanted *Deployment) {
	tables, unused := map[string]Table{}, slices.Sorted(slices.Values(wanted.Unused))
	for _, t := range wanted.Tables {
		tables[t.Name] = t
	}
	for _, name := range deployed.Unused {
		t, stays := tables[name[:max(0, strings.LastIndexByte(name, '.'))]]
		if _, still := slices.BinarySearch(unused, name); stays && !still {
			p.Columns = append(p.Columns, ObjectChange{Name: name, Action: Add, Summary: "was unused; loaded for " + about(t.Rows, "row", "rows")})
		}
	}
}
