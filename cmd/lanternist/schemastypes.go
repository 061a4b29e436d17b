package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/schemas/contracts"
	"github.com/lanternist/lanternist/schemas/listing"
	"github.com/lanternist/lanternist/views"
)

// eventTypes returns all event types. Declared types come from the current files. Those of tables and views come from
// the running daemon, or else from the control store and the files.
func eventTypes(ctx context.Context, cfg *config.Config) ([]listing.Entry, error) {
	declared, err := events.LoadContracts(cfg)
	if err != nil {
		return nil, badInput(err)
	}
	client, err := remote.NewClient(cfg)
	if err != nil {
		return nil, badInput(err)
	}
	var answer struct {
		Types []listing.Entry `json:"types"`
	}
	if err = client.Get(ctx, "/v1/event-types", nil, &answer); errors.Is(err, remote.ErrNoDaemon) {
		answer.Types, err = storedTypes(ctx, cfg)
	}
	derived := slices.DeleteFunc(answer.Types, func(e listing.Entry) bool { return e.Table == "" && e.View == "" })
	return listing.Join(listing.Declared(declared), derived, listing.BuiltIn()), err
}

// storedTypes returns the event types without a daemon. It needs the source only if consumers name views.
func storedTypes(ctx context.Context, cfg *config.Config) ([]listing.Entry, error) {
	catalog, err := daemon.ReadCatalog(ctx, cfg)
	if err != nil {
		return nil, err
	}
	types, err := catalog.EventTypes()
	if err != nil {
		return nil, err
	}
	var defs []*views.Definition
	for _, name := range events.ConsumedViews(cfg) {
		def, err := definitionNamed(cfg, name)
		if err != nil {
			return nil, badInput(err)
		}
		defs = append(defs, def)
	}
	if len(defs) == 0 {
		return types, nil
	}
	compiled, err := compileWithSource(ctx, cfg, defs...)
	if err != nil {
		return nil, err
	}
	ofViews, err := events.DocumentTypes(cfg, compiled)
	return append(types, ofViews...), err
}

// printTypes prints declared types.
func printTypes(a *app, types []*contracts.Type) error {
	rows := make([][]string, len(types))
	for i, t := range types {
		deprecated := 0
		for _, v := range t.Versions {
			if v.Deprecated != "" {
				deprecated++
			}
		}
		rows[i] = []string{t.Name, strconv.Itoa(t.Latest().Number), strconv.Itoa(deprecated), string(t.Compatibility), t.Description}
	}
	return output.Table(a.stdout, []string{"EVENT TYPE", "VERSION", "DEPRECATED", "COMPATIBILITY", ""}, rows)
}

// showType prints the versions of a declared type, and which version can be read as which other.
func showType(a *app, t *contracts.Type) error {
	fmt.Fprintf(a.stdout, "%s, %s\n", t.Name, t.Compatibility)
	if t.Description != "" {
		fmt.Fprintln(a.stdout, t.Description)
	}
	for _, v := range t.Versions {
		fmt.Fprintf(a.stdout, "\nversion %d", v.Number)
		if v.Deprecated != "" {
			fmt.Fprintf(a.stdout, ", deprecated: %s", v.Deprecated)
		}
		fmt.Fprintln(a.stdout)
		if v.Number > 1 {
			for _, change := range contracts.Diff(t.Versions[v.Number-2], v) {
				fmt.Fprintf(a.stdout, "  %s\n", change)
			}
		}
		for _, other := range t.Versions {
			if other != v {
				fmt.Fprintf(a.stdout, "  %s\n", t.Read(other.Number, v.Number))
			}
		}
	}
	fmt.Fprintf(a.stdout, "\nThe schema of a version: lanternist schemas show %s --version %d\n", t.Name, t.Latest().Number)
	return nil
}
