package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/schemas/listing"
)

type schemasCmd struct {
	List   schemasListCmd   `cmd:"" help:"List the captured tables with the views that wait for them, and the declared event types."`
	Show   schemasShowCmd   `cmd:"" help:"Show every version of a table's definition, or of an event type."`
	Diff   schemasDiffCmd   `cmd:"" help:"Show the differences between two versions of a declared event type, and whether each can read the other."`
	Check  schemasCheckCmd  `cmd:"" help:"Check the files that declare event types, and that no released type has changed. Needs no daemon and no database. For tables and views, use: lanternist check."`
	Export schemasExportCmd `cmd:"" help:"Print every event type with its JSON Schemas, or as an AsyncAPI document."`
	Ack    schemasAckCmd    `cmd:"" help:"Let the views of a changed table continue with its newest definition."`
	Usage  schemasUsageCmd  `cmd:"" help:"Show which consumer reads which version of an event type."`
}

type schemasListCmd struct {
	configFlag
	Types bool `help:"List all event types, including those of tables, instead of tables."`
	JSON  bool `help:"Print as JSON."`
}

type schemasShowCmd struct {
	configFlag
	Name    string `arg:"" help:"A table, public.orders or orders; or an event type, order.placed or orders.created."`
	Version int    `help:"Print the JSON Schema of this version of the event type." placeholder:"N"`
	JSON    bool   `help:"Print as JSON."`
}

type schemasAckCmd struct {
	configFlag
	Table string `arg:"" help:"public.orders, or orders."`
}

// Run lists the tables. Without a running daemon, it reads them from the control store.
func (c *schemasListCmd) Run(a *app) error {
	cfg, err := c.load()
	if err != nil {
		return err
	}
	if c.Types {
		return c.listTypes(a, cfg)
	}
	declared, err := events.LoadContracts(cfg)
	if err != nil {
		return badInput(err)
	}
	tables, err := tableSchemas(a.ctx, &c.configFlag)
	if err != nil {
		return err
	}
	if c.JSON {
		return output.JSON(a.stdout, tables)
	}
	rows := make([][]string, len(tables))
	for i, t := range tables {
		state := "followed"
		switch {
		case t.Gone:
			state = "gone"
		case t.Problem != "":
			state = t.Problem
		}
		rows[i] = []string{t.Table, strconv.Itoa(t.Version), strconv.Itoa(len(t.Versions)), strconv.Itoa(t.Columns), cmp.Or(strings.Join(t.Paused, ", "), "-"), state}
	}
	if err := output.Table(a.stdout, []string{"TABLE", "VERSION", "DEFINITIONS", "COLUMNS", "PAUSED", "STATE"}, rows); err != nil || len(declared.Types()) == 0 {
		return err
	}
	fmt.Fprintln(a.stdout)
	return printTypes(a, declared.Types())
}

// listTypes lists all event types.
func (c *schemasListCmd) listTypes(a *app, cfg *config.Config) error {
	types, err := eventTypes(a.ctx, cfg)
	if err != nil {
		return err
	}
	if c.JSON {
		return output.JSON(a.stdout, types)
	}
	rows := make([][]string, len(types))
	for i, t := range types {
		rows[i] = []string{t.Type, strconv.Itoa(t.Versions[len(t.Versions)-1].Version), cmp.Or(t.Table, t.View, "declared"), t.Description}
	}
	return output.Table(a.stdout, []string{"EVENT TYPE", "VERSION", "FROM", ""}, rows)
}

// Run prints a declared event type, a version of any event type, or a table.
func (c *schemasShowCmd) Run(a *app) error {
	cfg, err := c.load()
	if err != nil {
		return err
	}
	if c.Version != 0 {
		return c.showVersion(a, cfg)
	}
	declared, err := events.LoadContracts(cfg)
	if err != nil {
		return badInput(err)
	}
	if t, err := declared.Type(c.Name); err == nil {
		if c.JSON {
			return output.JSON(a.stdout, listing.Declared(declared)[slices.Index(declared.Types(), t)])
		}
		return showType(a, t)
	}
	tables, err := tableSchemas(a.ctx, &c.configFlag)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(tables, func(t wire.TableSchema) bool { return t.Table == c.Name || t.Table == "public."+c.Name })
	if i < 0 {
		return badInput(fmt.Errorf("%q is no captured table and no declared event type; see: lanternist schemas list", c.Name))
	}
	t := tables[i]
	if c.JSON {
		return output.JSON(a.stdout, t)
	}
	for _, v := range t.Versions {
		fmt.Fprintf(a.stdout, "%s version %d (definition %d), key %s\n", v.Table, v.Version, v.ID, strings.Join(v.Key, ", "))
		for _, change := range v.Changes {
			fmt.Fprintf(a.stdout, "  %s\n", output.EscapeLine(change))
		}
	}
	if n := len(t.Versions); n > 0 {
		rows := [][]string{}
		for _, col := range t.Versions[n-1].Columns {
			null := "may be null"
			if col.NotNull {
				null = ""
			}
			rows = append(rows, []string{col.Name, col.Type, null})
		}
		fmt.Fprintln(a.stdout)
		if err := output.Table(a.stdout, []string{"COLUMN", "TYPE", ""}, rows); err != nil {
			return err
		}
	}
	if t.Problem != "" {
		fmt.Fprintf(a.stdout, "\nNot followed: %s\n", t.Problem)
	}
	for _, p := range t.Paused {
		fmt.Fprintf(a.stdout, "\n%s is paused; see: lanternist status\n", p)
	}
	return nil
}

// showVersion prints the JSON Schema of one version of an event type.
func (c *schemasShowCmd) showVersion(a *app, cfg *config.Config) error {
	types, err := eventTypes(a.ctx, cfg)
	if err != nil {
		return err
	}
	for _, t := range types {
		for _, v := range t.Versions {
			if t.Type == c.Name && v.Version == c.Version {
				return output.JSON(a.stdout, v.Schema)
			}
		}
	}
	return badInput(fmt.Errorf("there is no version %d of an event type %q; see: lanternist schemas list --types", c.Version, c.Name))
}

// Run acknowledges a table's change in the running daemon.
func (c *schemasAckCmd) Run(a *app) error {
	_, client, err := c.connect()
	if err != nil {
		return err
	}
	var answer struct {
		Projectors []string `json:"projectors"`
	}
	if err := client.Post(a.ctx, "/v1/schemas/"+url.PathEscape(c.Table)+"/ack", &answer); err != nil {
		return err
	}
	if len(answer.Projectors) == 0 {
		fmt.Fprintln(a.stdout, "Nothing was paused because of this table.")
		return nil
	}
	fmt.Fprintf(a.stdout, "Acknowledged. Going on: %s\n", strings.Join(answer.Projectors, ", "))
	return nil
}

// tableSchemas returns the tables' definitions from the running daemon, or else from the control store.
func tableSchemas(ctx context.Context, flag *configFlag) ([]wire.TableSchema, error) {
	cfg, client, err := flag.connect()
	if err != nil {
		return nil, err
	}
	var answer struct {
		Tables []wire.TableSchema `json:"tables"`
	}
	err = client.Get(ctx, "/v1/schemas", nil, &answer)
	if !errors.Is(err, remote.ErrNoDaemon) {
		return answer.Tables, err
	}
	catalog, err := daemon.ReadCatalog(ctx, cfg)
	if err != nil {
		return nil, err
	}
	return catalog.TablesWithFolds()
}
