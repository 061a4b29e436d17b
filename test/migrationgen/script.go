package migrationgen

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Script is what a test does for a sequence.
type Script struct {
	Create  string // SQL that creates the tables and their first rows
	Files   Files
	Actions []Action // the first starts the daemon
}

// Files has the parts of the configuration that depend on the schema.
type Files struct {
	Tables, Excluded []string
	Views            map[string]string // YAML by name
}

// Verb is the kind of an action.
type Verb string

// The verbs.
const (
	Commit  Verb = "commit"  // run SQL in one transaction
	Read    Verb = "read"    // read Views with the last token; each answer is correct or an error
	Settle  Verb = "settle"  // wait until Views are correct or rightly paused, and the relay has sent Tables
	Apply   Verb = "apply"   // write Files, and apply them
	Start   Verb = "start"   // start the daemon
	Stop    Verb = "stop"    // send it SIGTERM
	Kill    Verb = "kill"    // send it SIGKILL
	Rebuild Verb = "rebuild" // begin to rebuild Views

	Interrupt Verb = "interrupt" // like Apply, but kill and start the daemon after the apply has begun

	// The daemon is stopped during these.
	Edit     Verb = "edit"      // write Files
	DropSlot Verb = "drop slot" // drop the daemon's slot
	Backup   Verb = "backup"    // copy the server

	Restore Verb = "restore" // return to that copy on a new timeline, as a failover to a standby does
	Restart Verb = "restart" // stop and start the server
	Block   Verb = "block"   // refuse the relay's events until the next Settle, and write until the journal is full
)

// Action is one thing to do. Its verb decides which fields are set.
type Action struct {
	Verb   Verb
	SQL    string
	Views  []View
	Tables []Table
	Files  Files
}

// View is what a view must be at one moment.
type View struct {
	Name string
	// SQL returns the id and the JSON of each document. It is "" if the view cannot be compiled, and must pause.
	SQL string
	// Causes has the names of the tables and columns that justify a pause. The reason must mention one of them.
	Causes []string
	// Unready has the tenants whose branch cannot be compiled. SQL leaves them out.
	Unready []string
	// NoneReady reports that Unready has all tenants. A view without a generation then waits.
	NoneReady bool
	// Restricted reports that an end user reads only the documents whose field region is the claim of that name.
	Restricted bool
}

// Secret is a part of every value of the excluded column.
const Secret = "hush-hush"

// Script returns the script of the sequence. At its end, no view may be paused.
func (s Sequence) Script() Script {
	m := newModel(s)
	for _, st := range s.steps {
		m.run(st)
	}
	m.settle()
	return m.script
}

// String returns a script for psql. The files and the other actions are comments.
func (s Script) String() string {
	text := s.Create + s.Files.comment()
	for _, a := range s.Actions {
		switch a.Verb {
		case Commit:
			text += "BEGIN;\n" + a.SQL + "COMMIT;\n"
		case Apply, Interrupt, Edit:
			text += a.Files.comment() + "-- " + string(a.Verb) + "\n"
		default:
			text += "-- " + string(a.Verb) + "\n"
		}
	}
	for _, v := range s.Actions[len(s.Actions)-1].Views {
		text += "-- the documents of " + v.Name + "\n" + v.SQL + ";\n"
	}
	return text
}

func (f Files) comment() string {
	text := fmt.Sprintf("tables: %v, exclude_columns: %v\n", f.Tables, f.Excluded)
	for _, name := range slices.Sorted(maps.Keys(f.Views)) {
		text += f.Views[name]
	}
	return "-- " + strings.ReplaceAll(strings.TrimSpace(text), "\n", "\n-- ") + "\n"
}
