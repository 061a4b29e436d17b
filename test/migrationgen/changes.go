package migrationgen

// Change is a pull request: one migration, and the files as far as they can be corrected for it.
type Change struct {
	SQL   string // one transaction
	Files Files
}

// Changes returns the migrations of the sequence as changes that are deployed one after another. They begin with
// Create and Files of its Script. The flags of steps and the steps of the daemon are ignored.
func (s Sequence) Changes() (changes []Change) {
	m := newModel(s)
	for _, st := range s.steps {
		st.flags, m.script.Actions = []string{atomic}, nil
		if (recipe{name: st.recipe}).in(daemonRecipes) || !m.run(st) || len(m.script.Actions) == 0 {
			continue
		}
		m.correctFiles()
		changes = append(changes, Change{SQL: m.script.Actions[0].SQL, Files: m.files()})
	}
	return changes
}
