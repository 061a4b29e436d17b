package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/migrations"
)

type migrationsCmd struct {
	Print  migrationsPrintCmd  `cmd:"" help:"Print the SQL of Lanternist's own outbox and event store for psql, with the privileges that an application needs."`
	Apply  migrationsApplyCmd  `cmd:"" help:"Install or upgrade Lanternist's own outbox and event store in the source."`
	Status migrationsStatusCmd `cmd:"" help:"Show which parts of Lanternist's own SQL are installed in the source."`
}

type migrationsPrintCmd struct {
	Role  string `help:"Grant the privileges to this role. Without it they are printed as a comment." placeholder:"ROLE" xor:"what"`
	Inbox bool   `help:"Print the SQL for the database of an event consumer instead: each event takes effect once." xor:"what"`
}

// databaseFlag selects the database that a command works on.
type databaseFlag struct {
	configFlag
	URL string `env:"LANTERNIST_MIGRATIONS_URL" help:"URL of the database, with a role that may create a schema. Default: source.url of the configuration." placeholder:"URL"`
}

type migrationsApplyCmd struct{ databaseFlag }

type migrationsStatusCmd struct {
	databaseFlag
	JSON bool `help:"Print as JSON."`
}

// Run prints the script.
func (c *migrationsPrintCmd) Run(a *app) error {
	script := client.InboxSQL()
	if !c.Inbox {
		script = migrations.Script(c.Role)
	}
	_, err := fmt.Fprint(a.stdout, script)
	return err
}

// Run applies what is missing.
func (c *migrationsApplyCmd) Run(a *app) error {
	types, known, err := events.WritableTypes(c.File)
	if err != nil {
		return badInput(err)
	}
	return c.with(a.ctx, func(conn *pgx.Conn) error {
		applied, err := migrations.Apply(a.ctx, conn)
		for _, m := range applied {
			fmt.Fprintf(a.stdout, "applied %d %s\n", m.Number, m.Name)
		}
		if _, ok := errors.AsType[*migrations.RightError](err); ok {
			return badInput(err)
		}
		changed := false
		if err == nil && known {
			changed, err = migrations.SetEventTypes(a.ctx, conn, types)
		}
		switch {
		case changed && len(types) == 0:
			fmt.Fprintln(a.stdout, "events of every type may be written")
		case changed:
			fmt.Fprintf(a.stdout, "events of %s may be written, others are refused\n", output.Count(len(types), "type", "types"))
		case err == nil && len(applied) == 0:
			fmt.Fprintln(a.stdout, "Everything is applied.")
		}
		return err
	})
}

// Run shows what is applied.
func (c *migrationsStatusCmd) Run(a *app) error {
	return c.with(a.ctx, func(conn *pgx.Conn) error {
		states, err := migrations.Status(a.ctx, conn)
		if err != nil {
			return err
		}
		if c.JSON {
			return output.JSON(a.stdout, states)
		}
		missing := false
		rows := make([][]string, len(states))
		for i, s := range states {
			at := "not applied"
			if s.AppliedAt != nil {
				at = s.AppliedAt.UTC().Format(time.RFC3339)
			}
			if s.Unknown {
				at += ", by a newer program"
			}
			missing = missing || s.AppliedAt == nil
			rows[i] = []string{strconv.Itoa(s.Number), s.Name, at, cmp.Or(s.AppliedBy, "-")}
		}
		if err := output.Table(a.stdout, []string{"NUMBER", "NAME", "APPLIED", "BY"}, rows); err != nil {
			return err
		}
		if missing {
			fmt.Fprintln(a.stdout, "\nNext: lanternist migrations apply")
		}
		return nil
	})
}

// with calls do with a connection to the database, and closes the connection.
func (f databaseFlag) with(ctx context.Context, do func(*pgx.Conn) error) error {
	url := f.URL
	if url == "" {
		cfg, err := f.load()
		if err != nil {
			return err
		}
		url = cfg.Source.URL.Reveal()
	}
	conn, err := connectDatabase(ctx, url)
	if err != nil {
		return err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	return do(conn)
}
