package plan

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/output"
)

// Object is something deployed that is neither a table nor a view: a consumer, a process or an event rule, for example.
type Object struct {
	Name     string    `json:"name" doc:"The kind and the name, such as relay.hook."`
	Settings []Setting `json:"settings" doc:"What the object is built from. Secrets are masked. Null if that is not known."`
	Backlog  Backlog   `json:"backlog,omitzero" doc:"The work that a removal would end."`
	Kept     bool      `json:"kept,omitempty" doc:"The object was removed, and its data was kept."`
	// Secrets has digests of what Settings do not show, by the names of the settings. It is nil if they are not known.
	Secrets map[string]string `json:"-"`
	// Rules is a digest of the event rules, outboxes, contracts and columns that the object uses. A change replaces the
	// object, but is no change of it in a plan.
	Rules string `json:"-"`
	// Succeeds names an object whose work this one continues if the one is removed, or its data was kept.
	Succeeds string `json:"-"`
	// OnChange says what a change does to the object. Default: it continues where it is.
	OnChange string `json:"-"`
}

// Backlog is the unfinished work of an object.
type Backlog struct {
	Events   int64  `json:"events,omitempty" doc:"At least this many events of the journal were not read yet."`
	Messages int    `json:"messages,omitempty" doc:"Unacknowledged messages of a queue, with its dead letters."`
	Letters  int    `json:"letters,omitempty" doc:"Dead letters. A removal does not delete them."`
	Note     string `json:"note,omitempty" doc:"Other work, in words."`
}

// ObjectChange is an object that is added, changed or removed.
type ObjectChange struct {
	Name    string  `json:"name" doc:"The kind and the name, such as relay.hook."`
	Action  Action  `json:"action" enum:"add,change,remove"`
	Changes []Edit  `json:"changes,omitempty" doc:"The settings that differ. Secrets are masked."`
	Deletes Backlog `json:"deletes,omitzero" doc:"What is deleted with a removed object."`
	Summary string  `json:"summary" doc:"What happens, in words."`
}

// declaresEvents reports whether the object is an event rule, an outbox or a contract.
func (c ObjectChange) declaresEvents() bool {
	kind, _, _ := strings.Cut(c.Name, ".")
	return slices.Contains([]string{"rule", "outbox", "contract", "contracts"}, kind)
}

// WaitingRules returns the changes of event rules, outboxes and contracts as the plan of a preparation lists them.
func (p *Plan) WaitingRules() (all []Awaited) {
	for _, c := range p.Objects {
		if c.declaresEvents() {
			all = append(all, Awaited{Name: c.Name, Summary: "stays as it is until the next apply"})
		}
	}
	return all
}

// Same reports whether two objects are built from the same settings, secrets and rules.
func (o *Object) Same(other *Object) bool {
	return slices.Equal(o.Settings, other.Settings) && maps.Equal(o.Secrets, other.Secrets) && o.Rules == other.Rules
}

// hiddenChange is the text of a setting whose masked values are the same.
const hiddenChange = "a hidden part has changed"

// edits returns the settings in which next differs. It leaves out what is not known of either object.
func (o *Object) edits(next *Object) (all []Edit) {
	if o.Settings == nil {
		return nil
	}
	was, is := values(o.Settings), values(next.Settings)
	names := slices.Concat(slices.Collect(maps.Keys(was)), slices.Collect(maps.Keys(is)))
	secretsKnown := o.Secrets != nil && next.Secrets != nil
	if secretsKnown {
		names = slices.Concat(names, slices.Collect(maps.Keys(o.Secrets)), slices.Collect(maps.Keys(next.Secrets)))
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		if was[name] != is[name] {
			all = append(all, Edit{Path: name, Was: editedValue(name, was[name]), Now: editedValue(name, is[name])})
		} else if secretsKnown && o.Secrets[name] != next.Secrets[name] {
			all = append(all, Edit{Path: name, Was: hiddenChange, Now: hiddenChange})
		}
	}
	// A secret may stand for a whole group of settings, which is not named if one of them is.
	return slices.DeleteFunc(slices.Clone(all), func(e Edit) bool {
		return e.Was == e.Now && slices.ContainsFunc(all, func(other Edit) bool { return strings.HasPrefix(other.Path, e.Path+".") })
	})
}

// consumerType matches the settings that have the version in which a consumer reads an event type.
var consumerType = regexp.MustCompile(`^events\.consumers\.[^.]+\.types\.`)

// editedValue returns the value of a setting as an edit shows it.
func editedValue(name, value string) string {
	switch {
	case value == "" || !consumerType.MatchString(name):
		return value
	case value == "0":
		return "any version"
	}
	return "version " + value
}

func values(settings []Setting) map[string]string {
	byName := make(map[string]string, len(settings))
	for _, s := range settings {
		byName[s.Name] = s.Value
	}
	return byName
}

// object returns the object with a name, or nil.
func (d *Deployment) object(name string) *Object {
	if i := slices.IndexFunc(d.Objects, func(o Object) bool { return o.Name == name }); i >= 0 {
		return &d.Objects[i]
	}
	return nil
}

// changeable has the sections and settings that belong to objects, with all below them.
var changeable = []string{"events.consumers", "events.rules", "events.outbox", "events.contracts", "events.folds", "events.processes", "processes"}

// isOfObject reports whether a setting belongs to an object of the deployment, or to a section of objects.
func (d *Deployment) isOfObject(setting string) bool {
	isBelow := func(section string) bool {
		rest, ok := strings.CutPrefix(setting, section)
		return ok && (rest == "" || rest[0] == '.' || rest[0] == '[')
	}
	return slices.ContainsFunc(changeable, isBelow) ||
		slices.ContainsFunc(d.Objects, func(o Object) bool { return isBelow("projectors.overrides." + o.Name) })
}

func (p *Plan) objects(deployed, wanted *Deployment) {
	var added, changed, removed []ObjectChange
	successors := map[string]string{}
	for i := range wanted.Objects {
		next := &wanted.Objects[i]
		// After a crash, the successor may be deployed while the other is not yet deleted.
		before := deployed.object(next.Succeeds)
		succeeds := before != nil && wanted.object(before.Name) == nil
		if succeeds {
			successors[before.Name] = next.Name
		}
		switch was := deployed.object(next.Name); {
		case next.Kept: // wanted was derived from what is deployed
		case was == nil && succeeds && before.Kept:
			added = append(added, ObjectChange{Name: next.Name, Action: Add, Summary: "added; it continues from the kept position of " + before.Name})
		case was == nil && succeeds:
			added = append(added, ObjectChange{Name: next.Name, Action: Add, Summary: "added; it continues the work of " + next.Succeeds})
		case was == nil:
			added = append(added, ObjectChange{Name: next.Name, Action: Add, Summary: "added"})
		case was.Kept:
			added = append(added, ObjectChange{Name: next.Name, Action: Add, Summary: "added; it continues with the data that was kept"})
		default:
			if edits := was.edits(next); len(edits) > 0 {
				summary := "changed; " + cmp.Or(next.OnChange, "it continues where it is")
				changed = append(changed, ObjectChange{Name: next.Name, Action: Change, Changes: edits, Summary: summary})
			}
		}
	}
	for _, was := range deployed.Objects {
		switch successor := successors[was.Name]; {
		case wanted.object(was.Name) != nil:
		case was.Kept && !p.deletes(was.Name) && (successor == "" || deployed.runs(successor)):
			p.Kept = append(p.Kept, was.Name)
		default:
			removed = append(removed, p.removal(was, successor))
		}
	}
	p.Objects = slices.Concat(added, changed, removed)
	running := slices.DeleteFunc(slices.Clone(deployed.Consumers), func(c Consumer) bool {
		was := deployed.object(c.Projector)
		return successors[c.Projector] != "" || was != nil && was.Kept
	})
	p.Warnings = append(p.Warnings, p.removalWarnings(running, wanted.Consumers)...)
}

// runs reports whether an object is deployed, and not only its data.
func (d *Deployment) runs(name string) bool {
	o := d.object(name)
	return o != nil && !o.Kept
}

// deletes reports whether the plan was asked to delete the backlog of an object.
func (p *Plan) deletes(name string) bool { return slices.Contains(p.DeleteBacklogs, name) }

// removal returns the change that removes an object. successor is "" if no object continues its work.
func (p *Plan) removal(was Object, successor string) ObjectChange {
	c := ObjectChange{Name: was.Name, Action: Remove, Deletes: was.Backlog, Summary: "removed"}
	c.Deletes.Letters = 0
	isQueue, deletes := strings.HasPrefix(was.Name, "queue."), p.deletes(was.Name)
	if successor != "" {
		c.Deletes, c.Summary = Backlog{}, "replaced by "+successor
		if isQueue && deletes {
			c.Deletes.Note = "messages that the relay does not send"
		} else if isQueue && (was.Kept || was.Backlog.Letters > 0) {
			c.Summary += "; messages that the relay cannot send are kept"
		}
	} else if was.Kept {
		c.Deletes.Note = "its kept position"
	}
	keeps := (p.KeepData || isQueue || strings.HasPrefix(was.Name, "relay.")) && successor == "" && !deletes
	if keeps {
		c.Deletes, c.Summary = Backlog{}, c.Summary+"; its data is kept"
	}
	if lost := c.Deletes.text(); lost != "" {
		c.Summary += "; deleted: " + lost
	}
	if n := was.Backlog.Letters; n > 0 && !keeps {
		c.Summary += fmt.Sprintf("; its dead letters (%d) stay until you run: lanternist deadletters discard --projector %s", n, was.Name)
	}
	return c
}

func (b Backlog) text() string {
	var parts []string
	count := func(n int64, prefix, thing string) {
		if n > 0 {
			parts = append(parts, prefix+output.Count(n, thing, thing+"s"))
		}
	}
	count(b.Events, "at least ", "unread event")
	count(int64(b.Messages), "", "unacknowledged message")
	if b.Note != "" {
		parts = append(parts, b.Note)
	}
	return strings.Join(parts, ", ")
}
