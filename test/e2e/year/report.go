package year

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Report is the result of one run.
type Report struct {
	Seed         uint64
	Nodes        int
	State, Redis string
	Events       []Event
	// Reads and TokenReads count the judged reads.
	Reads, TokenReads int
	Letters, Sagas    int
	// Early is measured after the first tenth of the events, and Late after the last event.
	Early, Late Resources
	Passed      bool
}

// Event is the cost of one disturbance.
type Event struct {
	Kind     string
	Commands int
	// Failed counts the reads without a token that failed without an excuse. The others count those with one.
	Failed, NodeDown, SinkDown, TooStale int
	// TokenWait is the longest time from a commit until all sinks answered its token, or a later one.
	TokenWait time.Duration
	// Written counts the documents that got another version in a sink, and Changed those that changed in the source.
	Written, Changed int
}

// Resources is the sum of what all nodes use. Files includes sockets, and Connections are those to Postgres.
type Resources struct{ MemoryMiB, Goroutines, Files, Connections int }

// Tables returns Markdown with a row for each kind of event, and a row for each run.
func Tables(reports ...Report) string {
	byKind := map[string][]Event{}
	for _, r := range reports {
		for _, e := range r.Events {
			byKind[e.Kind] = append(byKind[e.Kind], e)
		}
	}
	var b strings.Builder
	b.WriteString("| Event | Times | Commands | Failed reads | Excused: node down, sink down, staleness " +
		"| Seconds until tokens work: median, most | Documents written | Documents changed |\n|---|--:|--:|--:|--:|--:|--:|--:|\n")
	for _, kind := range slices.Sorted(maps.Keys(byKind)) {
		b.WriteString(kindRow(byKind[kind]))
	}
	b.WriteString("\n| Run | Result | Events | Reads: without, with a token | Outbox rows | Sagas " +
		"| Memory, MiB | Goroutines | Open files | Connections |\n|---|---|--:|--:|--:|--:|--:|--:|--:|--:|\n")
	for _, r := range reports {
		b.WriteString(runRow(r))
	}
	return b.String()
}

func kindRow(events []Event) string {
	var sum Event
	var waits []float64
	for _, e := range events {
		sum.Commands += e.Commands
		sum.Failed += e.Failed
		sum.NodeDown += e.NodeDown
		sum.SinkDown += e.SinkDown
		sum.TooStale += e.TooStale
		sum.Written += e.Written
		sum.Changed += e.Changed
		waits = append(waits, e.TokenWait.Seconds())
	}
	slices.Sort(waits)
	return fmt.Sprintf("| `%s` | %d | %d | %d | %d, %d, %d | %.1f, %.1f | %d | %d |\n", events[0].Kind, len(events), sum.Commands,
		sum.Failed, sum.NodeDown, sum.SinkDown, sum.TooStale, waits[len(waits)/2], slices.Max(waits), sum.Written, sum.Changed)
}

func runRow(r Report) string {
	result := "failed"
	if r.Passed {
		result = "passed"
	}
	return fmt.Sprintf("| `NODES=%d STATE=%s SEED=%d`, Redis %s | %s | %d | %d, %d | %d | %d | %d → %d | %d → %d | %d → %d | %d → %d |\n",
		r.Nodes, r.State, r.Seed, r.Redis, result, len(r.Events), r.Reads, r.TokenReads, r.Letters, r.Sagas,
		r.Early.MemoryMiB, r.Late.MemoryMiB, r.Early.Goroutines, r.Late.Goroutines,
		r.Early.Files, r.Late.Files, r.Early.Connections, r.Late.Connections)
}
