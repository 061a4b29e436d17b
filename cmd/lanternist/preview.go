package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/cmd/lanternist/preview"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// maxPreviewed is the largest value of --limit.
const maxPreviewed = 10_000

type previewCmd struct {
	configFlag
	View  string `arg:"" help:"The view."`
	ID    string `arg:"" optional:"" nonempty:"" help:"The document's id. Default: the first documents."`
	Limit int    `default:"10" help:"Print at most this many documents."`
	JSON  bool   `help:"Print as JSON, with the reason for each missing document."`
}

// Run prints the documents that were complete, also after an error.
func (c *previewCmd) Run(a *app) error {
	if c.Limit < 1 || c.Limit > maxPreviewed {
		return badInput(fmt.Errorf("--limit %d: want 1 to %d", c.Limit, maxPreviewed))
	}
	cfg, err := config.LoadWithoutSecrets(c.File)
	if err != nil {
		return badInput(err)
	}
	def, err := definitionNamed(cfg, c.View)
	if err != nil {
		return badInput(err)
	}
	source := capture.SourceConfig(cfg)
	source.ApplicationName = "lanternist preview"
	result, err := preview.Run(a.ctx, preview.Request{
		Source: source, ID: c.ID, Count: c.Limit, Limits: preview.DefaultLimits,
		Compile: func(tables []*row.Schema) (*views.View, error) { return compilePreviewed(a, cfg, def, tables) },
	})
	if err != nil && len(result.Documents)+result.Skipped == 0 {
		return err
	}
	if err := errors.Join(err, c.print(a, result)); err != nil {
		return err
	}
	switch at := slices.IndexFunc(result.Documents, func(doc preview.Document) bool { return doc.Body == nil }); {
	case at < 0:
		return nil
	case result.Documents[at].Reason == views.InvalidID:
		return &exitError{code: exitBadInput}
	}
	return &exitError{code: exitFailed}
}

// compilePreviewed compiles a view as the first start of a daemon does, and prints its warnings.
func compilePreviewed(a *app, cfg *config.Config, def *views.Definition, tables []*row.Schema) (*views.View, error) {
	compiled, err := compileWithTables(a.ctx, cfg, follow.Memory{}, tables, def)
	if err != nil {
		return nil, err
	}
	for _, s := range compiled[0].Schemas() {
		if folds.Owns(s.OID) {
			return nil, badInput(fmt.Errorf("view %s uses %s, which the daemon computes from events; read its documents from a running daemon",
				def.Name, s.QualifiedName()))
		}
	}
	for _, warning := range append(compiled[0].Refusals(), compiled[0].Warnings()...) {
		fmt.Fprint(a.stderr, output.Escapef("warning: %s\n", warning.Error()))
	}
	return compiled[0], nil
}

func (c *previewCmd) print(a *app, r preview.Result) error {
	if c.JSON {
		encoder := json.NewEncoder(a.stdout)
		encoder.SetEscapeHTML(false) // documents keep their texts
		return encoder.Encode(r)
	}
	for _, doc := range r.Documents {
		switch {
		case doc.Body == nil:
			fmt.Fprint(a.stderr, output.Escapef("no document %s: %s\n", doc.ID, doc.Message))
		case c.ID == "":
			fmt.Fprintf(a.stdout, "%s\t%s\n", output.EscapeLine(doc.ID), doc.Body)
		default:
			fmt.Fprintf(a.stdout, "%s\n", doc.Body)
		}
	}
	if first := r.FirstSkipped; first != nil {
		fmt.Fprint(a.stderr, output.Escapef("skipped %s; the first is %s: %s\n", output.Count(r.Skipped, "id", "ids"), first.ID, first.Message))
	} else if len(r.Documents) == 0 {
		fmt.Fprintf(a.stderr, "view %s has no documents, because no table that it names with from has rows\n", r.View)
	}
	return nil
}
