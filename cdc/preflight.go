package cdc

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/row"
)

// Severity says what a Problem prevents.
type Severity string

// The severities of problems.
const (
	Blocking Severity = "blocking" // the source cannot be captured correctly until it is fixed
	Warning  Severity = "warning"  // the source can be captured, at a cost that What names
	Note     Severity = "note"     // nothing is wrong; What describes what would happen in a certain case
)

// Problem describes one way in which the source does not meet the needs of the configuration.
type Problem struct {
	Code     string // stable, for programs: "wal-level", "table-missing", …
	What     string // one sentence for a person
	Fix      string // the SQL, or when it starts with "--" the action, that solves it
	Severity Severity
}

// Report is what Preflight found. Source and Tables are as complete as the problems allow.
type Report struct {
	Problems []Problem
	Notes    []Problem     // of severity Note
	Source   Source        // without ConfirmedFlush when there is no slot yet
	Tables   []*row.Schema // definitions of the tables that exist

	publishing publishing
}

// OK reports whether no problem is blocking.
func (r *Report) OK() bool {
	return !slices.ContainsFunc(r.Problems, func(p Problem) bool { return p.Severity == Blocking })
}

// Has reports whether there is a problem with that code.
func (r *Report) Has(code string) bool {
	return slices.ContainsFunc(r.Problems, func(p Problem) bool { return p.Code == code })
}

// Without returns the report without the problems that have one of the codes.
func (r *Report) Without(codes ...string) *Report {
	rest := *r
	rest.Problems = slices.DeleteFunc(slices.Clone(r.Problems), func(p Problem) bool { return slices.Contains(codes, p.Code) })
	return &rest
}

// Err returns an error that lists every blocking problem with its fix. It returns nil if nothing blocks the start.
func (r *Report) Err() error {
	var errs []error
	for _, p := range r.Problems {
		if p.Severity == Blocking {
			errs = append(errs, fmt.Errorf("%s\n  fix: %s", p.What, p.Fix))
		}
	}
	return errors.Join(errs...)
}

func (r *Report) block(code, what, fix string) {
	r.Problems = append(r.Problems, Problem{code, what, fix, Blocking})
}

func (r *Report) warn(code, what, fix string) {
	r.Problems = append(r.Problems, Problem{code, what, fix, Warning})
}

// Preflight checks the source, and reports every problem that prevents or affects its capture, with its fix. It changes
// nothing. An error means that the check itself failed; a server that cannot be reached or refuses the user is a
// Problem.
//
// If only a pattern of Config.Tables includes a table that cannot be captured, the table is left out, with a warning.
// Tables in used are not left out; their names have the form of Config.Tables.
func Preflight(ctx context.Context, cfg Config, used ...string) (*Report, error) {
	p := &preflight{}
	return p.run(ctx, cfg, used, p.server, p.role, p.replication, p.tables, p.keysPublic, p.publication, p.slot, p.retention, p.failover)
}

// PreflightSchema is like Preflight, but checks only the definitions of the tables. The result does not depend on the
// settings of the server or the privileges of the role.
func PreflightSchema(ctx context.Context, cfg Config, used ...string) (*Report, error) {
	p := &preflight{schemaOnly: true}
	return p.run(ctx, cfg, used, p.role, p.tables, p.keysCaptured, p.keysPublic)
}

// run connects to the source, and runs some parts of the check.
func (p *preflight) run(ctx context.Context, cfg Config, used []string, checks ...func(context.Context) error) (*Report, error) {
	cfg = cfg.withDefaults()
	report := &Report{Source: Source{Slot: cfg.Slot}}
	if err := cfg.Validate(); err != nil {
		for _, one := range unjoin(err) {
			report.block("configuration", one.Error(), "-- correct the source section of the configuration")
		}
		return report, nil
	}
	conn, err := Connect(ctx, cfg)
	if err != nil {
		switch {
		case p.needsServer:
			return nil, err
		case ctx.Err() != nil:
			return nil, context.Cause(ctx)
		}
		report.connection(ctx, cfg, err)
		return report, nil
	}
	defer closeConn(conn.PgConn())
	p.Report, p.cfg, p.conn = report, cfg, conn
	if p.used, err = parseTables(used); err != nil {
		return nil, fmt.Errorf("preflight: %w", err)
	}
	for _, check := range checks {
		if err := check(ctx); err != nil {
			return nil, fmt.Errorf("preflight: %w", err)
		}
	}
	return report, nil
}

// unjoin returns the errors that errors.Join has joined.
func unjoin(err error) []error {
	var joined interface{ Unwrap() []error }
	if errors.As(err, &joined) {
		return joined.Unwrap()
	}
	return []error{err}
}

// capacity is how many replication slots, or WAL senders, the server has and how many of them are in use.
type capacity struct{ limit, used int }

func (c capacity) free() int { return max(0, c.limit-c.used) }

// preflight is one check of a source, after connecting. Its methods are the parts of the check, in order. Each adds its
// problems to the report, and stores what the later ones need.
type preflight struct {
	*Report
	cfg  Config
	conn *pgx.Conn

	schemaOnly  bool // the role is not that of the daemon, so its privileges do not count
	needsServer bool // a failed connection is an error, and not a Problem

	version   int
	provider  provider
	user      string
	superuser bool
	mayRepl   bool
	mayCreate bool // publications, in this database
	slots     capacity
	senders   capacity

	used    []tableName      // tables that must not be left out
	found   catalogRelations // the tables of the configuration that exist, without omitted
	omitted []omission
	owned   map[uint32]bool // by OID, whether the user owns the table
}
