package access

import (
	"fmt"
	"slices"
	"strings"
)

// Scope is a permission of a key: a kind, such as "monitor", or a kind and a name, such as "queue:mail".
type Scope string

// The kinds of scopes.
const (
	Read    Scope = "read"    // documents, searches and history of all views; with a name, of one
	Events  Scope = "events"  // the events of the named consumer
	Queue   Scope = "queue"   // the named queue
	Append  Scope = "append"  // appends to the streams of the named category
	Locks   Scope = "locks"   // locks
	Monitor Scope = "monitor" // status, metrics and jobs
	Inspect Scope = "inspect" // all other reads
	Operate Scope = "operate" // rebuilds, replays, redrives and the control of processes
	Erase   Scope = "erase"   // erasures
	Admin   Scope = "admin"   // everything
)

var (
	plainScopes = []Scope{Read, Locks, Monitor, Inspect, Operate, Erase, Admin}
	namedScopes = []Scope{Read, Events, Queue, Append}
)

// Of returns the scope of this kind for one view, consumer, queue or category.
func (s Scope) Of(name string) Scope { return s + ":" + Scope(name) }

// Split returns the kind of a scope, and its name or "".
func (s Scope) Split() (kind Scope, name string) {
	k, name, _ := strings.Cut(string(s), ":")
	return Scope(k), name
}

// ParseScope checks the text of a scope.
func ParseScope(text string) (Scope, error) {
	s := Scope(text)
	if kind, name := s.Split(); kind == Append && strings.Contains(name, "-") {
		return "", fmt.Errorf("%q matches no stream, because a category ends before the first hyphen; name only that part", text)
	}
	if kind, name := s.Split(); slices.Contains(plainScopes, s) || name != "" && slices.Contains(namedScopes, kind) {
		return s, nil
	}
	return "", fmt.Errorf("%q is not a scope; use read, read:VIEW, events:CONSUMER, queue:NAME, append:CATEGORY, locks, monitor, inspect, operate, erase or admin", text)
}

// Has reports whether the principal has a scope. Admin includes all others, and read includes that of each view.
func (p *Principal) Has(needed Scope) bool {
	kind, _ := needed.Split()
	return slices.ContainsFunc(p.Scopes, func(s Scope) bool { return s == Admin || s == needed || s == Read && kind == Read })
}
