package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/lanternist/lanternist/internal/output"
)

// A causeGraph draws which event types cause which others. It follows causation_id through events in commit order.
//
// The events that processes record about themselves are left out: their effects count as effects of their own cause.
// Memory is bounded: a cause is forgotten after about 500,000 events, and a graph has at most 500 edges.

const (
	remembered = 500_000 // entries of each map
	maxEdges   = 500     // Mermaid's default limit
)

// causeGraph counts causes and effects by their types. It is not safe for concurrent use.
type causeGraph struct {
	line          []byte           // the incomplete last line
	recent, older map[string]cause // by event ID
	edges         map[edge]total
	events        int
	unknown       int // effects whose cause was not found
}

type cause struct {
	typ  string
	time time.Time
}

type edge struct{ from, to string }

type total struct {
	count   int
	seconds float64 // sum of the delays
}

// newCauseGraph returns an empty graph.
func newCauseGraph() *causeGraph {
	return &causeGraph{recent: map[string]cause{}, edges: map[edge]total{}}
}

// Write adds events, which are envelopes as JSON lines.
func (g *causeGraph) Write(p []byte) (n int, err error) {
	for part := range bytes.Lines(p) {
		if g.line = append(g.line, part...); part[len(part)-1] == '\n' {
			if err := g.add(g.line); err != nil {
				return n, err
			}
			g.line = g.line[:0]
		}
		n += len(part)
	}
	return n, nil
}

func (g *causeGraph) add(line []byte) error {
	var e struct {
		ID      string    `json:"event_id"`
		Type    string    `json:"event_type"`
		Time    time.Time `json:"timestamp"`
		Subject string    `json:"subject"`
		Cause   string    `json:"causation_id"`
	}
	if err := json.Unmarshal(line, &e); err != nil {
		return fmt.Errorf("read event: %w", err)
	}
	g.events++
	if len(g.recent) >= remembered {
		g.older, g.recent = g.recent, map[string]cause{}
	}
	switch e.Type { // the grant of a lock names no cause, but follows from the start of its instance
	case "process.started":
		g.recent["start of "+e.Subject] = cmp.Or(g.recent[e.Cause], g.older[e.Cause])
	case "process.locked":
		e.Cause = "start of " + e.Subject
	}
	from := cmp.Or(g.recent[e.Cause], g.older[e.Cause])
	g.recent[e.ID] = cause{e.Type, e.Time}
	switch {
	case e.Cause == "":
	case from.typ == "":
		g.unknown++
	case strings.HasPrefix(e.Type, "process."):
		g.recent[e.ID] = from
	default:
		key := edge{from.typ, e.Type}
		g.edges[key] = total{g.edges[key].count + 1, g.edges[key].seconds + e.Time.Sub(from.time).Seconds()}
	}
	if len(g.edges) > maxEdges {
		return fmt.Errorf("the graph has more than %d edges; select fewer event types", maxEdges)
	}
	return nil
}

// Mermaid returns the graph as a flowchart. Each edge has the number of effects and their mean delay.
func (g *causeGraph) Mermaid() string {
	var text strings.Builder
	fmt.Fprintf(&text, "flowchart LR\n    %%%% %s; %s a cause that is not among them\n",
		output.Count(g.events, "event", "events"), output.Count(g.unknown, "has", "have"))
	ids := map[string]int{}
	node := func(typ string) string {
		if ids[typ] == 0 {
			ids[typ] = len(ids) + 1
		}
		return fmt.Sprintf(`t%d["%s"]`, ids[typ], escape(typ))
	}
	byName := func(a, b edge) int { return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to)) }
	for _, e := range slices.SortedFunc(maps.Keys(g.edges), byName) {
		t := g.edges[e]
		mean := time.Duration(t.seconds / float64(t.count) * float64(time.Second))
		fmt.Fprintf(&text, "    %s -->|\"%s, after %s\"| %s\n", node(e.from), output.Thousands(t.count), output.Duration(mean), node(e.to))
	}
	return text.String()
}

// escape replaces characters that Mermaid or a browser could interpret by their codes.
func escape(label string) string {
	var out strings.Builder
	for _, r := range label {
		if unicode.IsLetter(r) || unicode.IsDigit(r) || strings.ContainsRune("._-", r) {
			out.WriteRune(r)
		} else {
			fmt.Fprintf(&out, "#%d;", r)
		}
	}
	return out.String()
}
