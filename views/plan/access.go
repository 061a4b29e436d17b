package plan

import (
	"maps"
	"slices"
)

// access lists the keys, issuers, limits, rules and settings of searches that differ.
func (p *Plan) access(deployed, wanted *Deployment) {
	if len(deployed.Settings) == 0 {
		return // nothing runs: whatever is configured is in force at the start
	}
	p.Access, p.Searches = changesOf(deployed.Access, wanted.Access), changesOf(deployed.Searches, wanted.Searches)
}

// changesOf lists the objects that differ, ordered by name.
func changesOf(deployed, wanted []Object) (changes []ObjectChange) {
	was, is := objectsByName(deployed), objectsByName(wanted)
	all := maps.Clone(was)
	maps.Copy(all, is)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		switch before, next := was[name], is[name]; {
		case next == nil:
			changes = append(changes, ObjectChange{Name: name, Action: Remove, Summary: "removed"})
		case before == nil:
			none := &Object{Settings: []Setting{}}
			changes = append(changes, ObjectChange{Name: name, Action: Add, Changes: none.edits(next), Summary: "added"})
		default:
			if edits := before.edits(next); len(edits) > 0 {
				changes = append(changes, ObjectChange{Name: name, Action: Change, Changes: edits, Summary: "changed"})
			}
		}
	}
	return changes
}

func objectsByName(list []Object) map[string]*Object {
	byName := make(map[string]*Object, len(list))
	for i := range list {
		byName[list[i].Name] = &list[i]
	}
	return byName
}
