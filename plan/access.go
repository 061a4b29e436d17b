package plan

import (
	"maps"
	"slices"
)

// access lists the keys, issuers, limits and rules that differ, ordered by name.
func (p *Plan) access(deployed, wanted *Deployment) {
	if len(deployed.Settings) == 0 {
		return // nothing runs: whatever is configured is in force at the start
	}
	was, is := objectsByName(deployed.Access), objectsByName(wanted.Access)
	all := maps.Clone(was)
	maps.Copy(all, is)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		switch before, next := was[name], is[name]; {
		case next == nil:
			p.Access = append(p.Access, ObjectChange{Name: name, Action: Remove, Summary: "removed"})
		case before == nil:
			none := &Object{Settings: []Setting{}}
			p.Access = append(p.Access, ObjectChange{Name: name, Action: Add, Changes: none.edits(next), Summary: "added"})
		default:
			if edits := before.edits(next); len(edits) > 0 {
				p.Access = append(p.Access, ObjectChange{Name: name, Action: Change, Changes: edits, Summary: "changed"})
			}
		}
	}
}

func objectsByName(list []Object) map[string]*Object {
	byName := make(map[string]*Object, len(list))
	for i := range list {
		byName[list[i].Name] = &list[i]
	}
	return byName
}
