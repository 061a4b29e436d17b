package rules

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/lanternist/lanternist/views"
)

// versionsMax is for how many definitions of a view the rules are remembered.
const versionsMax = 16

// Policy has the rules of a view, the definition that they were written for, and the rules of earlier definitions. It
// decides whether a grant may be applied to the documents of another definition. It is safe for concurrent use.
type Policy struct {
	set        *Set
	definition *views.Definition // nil: the rules fit all documents
	versions   []Version         // the newest first
	standIn    string            // see WithStandIn
	others     sync.Map          // *otherDefinition by *views.Definition
}

// otherDefinition is another definition, compared with that of a policy.
type otherDefinition struct {
	views.Drift
	rules    *Set // its own; nil if it had none, or if they are not known
	standsIn bool
}

// NewPolicy returns the policy of a definition. earlier has the Versions of the policy that it replaces. It omits the
// rules that are not views.SafeRules.
func NewPolicy(def *views.Definition, earlier []Version) *Policy {
	own := Version{Definition: DigestOf(def), Rules: def.Rules()}
	p := &Policy{set: New(own.Rules), definition: def, versions: []Version{own}}
	if p.set != nil {
		p.set.rules = p.set.rules[:views.SafeRules(own.Rules)]
	}
	for _, v := range earlier {
		if len(p.versions) < versionsMax && !slices.ContainsFunc(p.versions, func(known Version) bool { return known.Definition == v.Definition }) {
			p.versions = append(p.versions, v)
		}
	}
	return p
}

// PolicyOf returns a policy for a view whose definition never changes.
func PolicyOf(set *Set) *Policy { return &Policy{set: set} }

// DigestOf identifies a definition without its rules. It returns "" for a definition that is too large to have a text.
func DigestOf(def *views.Definition) string {
	source := def.StoredSource()
	if source == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(source))
	return hex.EncodeToString(sum[:16])
}

// Set returns the rules in force. A nil Policy has none.
func (p *Policy) Set() *Set {
	if p == nil {
		return nil
	}
	return p.set
}

// Versions returns the present and the earlier rules. They must not be changed. A nil Policy has none.
func (p *Policy) Versions() []Version {
	if p == nil {
		return nil
	}
	return p.versions
}

// With returns the policy with stored versions. They replace the earlier ones of the same definitions.
func (p *Policy) With(stored []Version) *Policy {
	return NewPolicy(p.definition, slices.Concat(stored, p.versions)).WithStandIn(p.standIn)
}

// WithStandIn returns the policy with the digest of a definition whose compared fields only have other names, or "".
func (p *Policy) WithStandIn(digest string) *Policy {
	return &Policy{set: p.set, definition: p.definition, versions: p.versions, standIn: digest}
}

func (p *Policy) compare(def *views.Definition) *otherDefinition {
	if known, ok := p.others.Load(def); ok {
		return known.(*otherDefinition)
	}
	o, digest := &otherDefinition{Drift: p.definition.Drift(def)}, DigestOf(def)
	if i := slices.IndexFunc(p.versions, func(v Version) bool { return v.Definition == digest }); i >= 0 && digest != "" {
		o.rules = New(p.versions[i].Rules)
	}
	o.standsIn = digest != "" && digest == p.standIn
	p.others.Store(def, o)
	return o
}

// Earlier returns the rules that were last in force with a definition, or nil.
func (p *Policy) Earlier(def *views.Definition) *Set {
	if p == nil || p.definition == nil {
		return nil
	}
	return p.compare(def).rules
}

// Misfit returns why a grant of the policy must not be applied to the documents of a definition, or "". earlier returns
// what the rules of that definition have granted to the same caller, or nil.
//
// A field that the rule compares must be the same, except in the stand-in. Other documents and other values are shown
// only to a caller who could see them before. A caller whose rule has exchanged one field for another would get neither.
func (p *Policy) Misfit(g *Grant, served *views.Definition, earlier func() *Grant) string {
	if p.definition == nil {
		return ""
	}
	drift := p.compare(served).Drift
	if i := slices.IndexFunc(drift.Added, g.rule.reveals); i >= 0 && len(drift.Shown) > 0 {
		if was := earlier(); was != nil && slices.ContainsFunc(drift.Shown, func(path string) bool { return was.rule.reveals(path) && !g.rule.reveals(path) }) {
			return fmt.Sprintf("rule %s shows the field %s in place of another, and that generation lacks it", g.rule.Name, drift.Added[i])
		}
	}
	why, compared := g.rule.affectedBy(drift)
	if why == "" || compared && !p.compare(served).standsIn {
		return why
	}
	was := earlier()
	if was == nil || !was.includesRows(g) || g.History() && !was.History() ||
		slices.ContainsFunc(drift.Shown, func(path string) bool { return g.rule.reveals(path) && !was.rule.revealsAsMuch(g.rule, path) }) {
		return why
	}
	return ""
}

// Affected returns how the documents of a definition differ for the first rule that they affect, or "".
func (p *Policy) Affected(served *views.Definition) string {
	if p.Set() == nil || p.definition == nil {
		return ""
	}
	for i := range p.set.rules {
		if why, _ := p.set.rules[i].affectedBy(p.compare(served).Drift); why != "" {
			return why
		}
	}
	return ""
}

// affectedBy returns the difference that matters most to the rule, or "". It reports whether that is in its rows.
func (r *rule) affectedBy(drift views.Drift) (why string, compared bool) {
	for _, rows := range r.alternatives {
		if i := slices.IndexFunc(rows, func(c views.RuleRow) bool { return slices.Contains(drift.Compared, c.Field) }); i >= 0 {
			return fmt.Sprintf("rule %s compares the field %s, which that generation lacks or defines differently", r.Name, rows[i].Field), true
		}
	}
	if drift.Documents {
		return fmt.Sprintf("rule %s would grant documents that the view now excludes", r.Name), false
	}
	if i := slices.IndexFunc(drift.Shown, r.reveals); i >= 0 {
		return fmt.Sprintf("rule %s shows the field %s, which has been changed or removed", r.Name, drift.Shown[i]), false
	}
	return "", false
}

// reveals reports whether the rule shows the value at a path, or a part of it.
func (r *rule) reveals(path string) bool {
	return r.visible.covers(path) || slices.ContainsFunc(r.Fields, func(shown string) bool { return strings.HasPrefix(shown, path+".") })
}

// revealsAsMuch reports whether the rule shows each part of a value that another rule shows.
func (r *rule) revealsAsMuch(other *rule, path string) bool {
	return r.visible.covers(path) || !other.visible.covers(path) && !slices.ContainsFunc(other.Fields, func(shown string) bool {
		return strings.HasPrefix(shown, path+".") && !r.visible.covers(shown)
	})
}

// includesRows reports whether the grant has each document that another one has.
func (g *Grant) includesRows(other *Grant) bool {
	own := g.Alternatives()
	for _, narrower := range other.Alternatives() {
		if !slices.ContainsFunc(own, func(wider []Condition) bool { return implies(narrower, wider) }) {
			return false
		}
	}
	return g.missing == ""
}

// implies reports whether each document that meets all of the narrower conditions also meets the wider ones.
func implies(narrower, wider []Condition) bool {
	for _, wide := range wider {
		if !slices.ContainsFunc(narrower, func(narrow Condition) bool {
			return narrow.Field == wide.Field && !slices.ContainsFunc(narrow.Values, func(v string) bool { return !slices.Contains(wide.Values, v) })
		}) {
			return false
		}
	}
	return true
}
