package remote

import (
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cmd/lanternist/dev"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/pgconnect"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/segments"
)

// SourceQuestion is the longest time for reading the source's system identifier. Without an answer, the daemon is taken
// for the right one.
const SourceQuestion = 2 * time.Second

// DaemonIdentity is the part of /v1/status by which a daemon is recognized. Daemons of older versions do not send
// Deployment.
type DaemonIdentity struct {
	Epoch      string `json:"epoch"`
	Deployment string `json:"deployment"`
	Journal    struct {
		Identity string `json:"identity"`
	} `json:"journal"`
	Source struct {
		Outage struct {
			System  string   `json:"system"`
			Reasons []string `json:"reasons"`
		} `json:"outage"`
	} `json:"source"`
	Cluster *struct {
		Reachable bool `json:"reachable"`
	} `json:"cluster"`
}

// mayWaitFor reports whether the daemon's URLs may have begun to lead to a system. Without its state, it cannot tell.
func (it *DaemonIdentity) mayWaitFor(system string) bool {
	outage := it.Source.Outage
	return system == outage.System || slices.Contains(outage.Reasons, capture.StateCopied) || it.Cluster != nil && !it.Cluster.Reachable
}

// OtherDaemonError is returned if the daemon at http.listen belongs to another deployment. Commands treat it like a
// missing daemon.
type OtherDaemonError struct{ base, Theirs, ours string }

func (e *OtherDaemonError) Error() string {
	return fmt.Sprintf("%v for this configuration: the daemon at %s belongs to another deployment: %s, and not %s; give one of the two another port (http.listen)",
		ErrNoDaemon, e.base, e.Theirs, e.ours)
}

func (e *OtherDaemonError) Unwrap() error { return ErrNoDaemon }

// Recognize returns an *OtherDaemonError if the daemon that answers does not belong to the configuration. Properties
// that cannot be compared count as equal. The daemon of "lanternist dev" serves its own command, and a configuration
// without stored state: otherwise a command such as erase could be meant for that state.
func (c *Client) Recognize(ctx context.Context) error {
	var it DaemonIdentity
	if err := c.Send(ctx, http.MethodGet, "/v1/status", &it); err != nil {
		return nil //nolint:nilerr // the request that follows has the same problem, and names it
	}
	if slot := it.Place().Slot; dev.IsName(slot) && (slot == c.devRun || c.cfg.Journal.URL.IsZero() && LocalJournal(ctx, c.cfg) == "") {
		it.Deployment = strings.TrimSuffix(it.Deployment, slot) + c.cfg.Source.Slot
	}
	return c.Compare(ctx, it)
}

// Compare returns an *OtherDaemonError unless the daemon may belong to the configuration.
func (c *Client) Compare(ctx context.Context, it DaemonIdentity) error {
	if id := LocalJournal(ctx, c.cfg); id != "" && id == it.Journal.Identity {
		return nil
	}
	theirs, ours := it.Place(), placeOf(ctx, c.cfg, it)
	if ours.system != "" && it.mayWaitFor(ours.system) {
		theirs.system = ours.system
	}
	if ours.same(theirs) {
		return nil
	}
	return &OtherDaemonError{c.Base, theirs.String(), ours.String()}
}

// Place has the properties that distinguish deployments. Empty fields are unknown.
type Place struct{ system, database, Slot string }

func (p Place) String() string {
	var parts []string
	for _, part := range []struct{ name, value string }{{"slot", p.Slot}, {"database", p.database}, {"system", p.system}} {
		if part.value != "" {
			parts = append(parts, part.name+" "+part.value)
		}
	}
	return strings.Join(parts, ", ")
}

func (p Place) same(other Place) bool {
	equal := func(a, b string) bool { return a == "" || b == "" || a == b }
	return equal(p.system, other.system) && equal(p.database, other.database) && equal(p.Slot, other.Slot)
}

// Place returns the place of the daemon's deployment.
func (it *DaemonIdentity) Place() Place {
	system, _, _ := strings.Cut(it.Epoch, "-")
	p := Place{system: system}
	if parts := strings.Split(it.Deployment, "/"); len(parts) >= 3 { // a database's name may contain a slash
		last := len(parts) - 1
		p.database, p.Slot = strings.Join(parts[1:last], "/"), parts[last]
	}
	return p
}

// placeOf returns the place of a configuration. It reads the source's system identifier only if the other properties
// are equal.
func placeOf(ctx context.Context, cfg *config.Config, it DaemonIdentity) Place {
	if cfg.Source.URL.IsZero() {
		return Place{} // a configuration for clients
	}
	p := Place{Slot: cfg.Source.Slot}
	parsed, err := pgconnect.Parse(cfg.Source.URL.Renewable())
	if err != nil {
		return p
	}
	p.database = parsed.Database
	if !p.same(it.Place()) {
		return p
	}
	ctx, cancel := context.WithTimeout(ctx, SourceQuestion)
	defer cancel()
	parsed.DefaultQueryExecMode = pgx.QueryExecModeExec // a named statement would stay in the session of a pooler
	conn, err := parsed.Connect(ctx)
	if err != nil {
		return p
	}
	defer capture.CloseQuietly(conn)
	if conn.QueryRow(ctx, "SELECT system_identifier::text FROM pg_control_system()").Scan(&p.system) != nil {
		p.system = ""
	}
	return p
}

// LocalJournal returns the identity of the journal in the configured folder, which a daemon may have open. It returns
// "" if the journal is missing or empty.
func LocalJournal(ctx context.Context, cfg *config.Config) string {
	if !cfg.Journal.URL.IsZero() {
		return ""
	}
	dir := cfg.Path(cfg.Journal.Dir)
	files, err := filepath.Glob(filepath.Join(dir, "*.wal"))
	if err != nil || len(files) == 0 {
		return ""
	}
	base, _, _ := strings.Cut(filepath.Base(slices.Min(files)), "-")
	first, err := strconv.ParseUint(base, 10, 64)
	if err != nil {
		return ""
	}
	view, err := segments.OpenView(dir)
	if err != nil {
		return ""
	}
	defer view.Close()
	text, err := view.Read(ctx, first)
	if err != nil {
		return ""
	}
	entry, err := journal.ReadEntry(text)
	if err != nil {
		return ""
	}
	return entry.Journal().String()
}
