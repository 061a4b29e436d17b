package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cmd/lanternist/check"
	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

type accessCmd struct {
	Explain accessExplainCmd `cmd:"" help:"Show which rule of a view applies to an end user, and what it grants. It reads the files, and the types of columns from the source."`
}

type accessExplainCmd struct {
	configFlag
	View      string  `arg:"" help:"The view."`
	Claims    string  `help:"The end user's claims, as a JSON object." xor:"user" placeholder:"JSON"`
	TokenFile string  `help:"A file with the end user's JWT. It is verified as in the daemon." xor:"user" type:"path" placeholder:"FILE"`
	Key       string  `help:"The name of a key with claims in access.keys." xor:"user" placeholder:"NAME"`
	Issuer    string  `help:"With --claims: add the claims that the claims_from of this issuer gives. The running daemon composes them." placeholder:"NAME"`
	ID        string  `name:"id" help:"Also decide about this document. The running daemon composes it by the view's file."`
	Expect    *string `help:"Exit with 3 unless the document, or without --id the view, is visible or forbidden." enum:"visible,forbidden" placeholder:"RESULT"`
}

// Run explains the rules as the files have them, so it can test them before apply.
func (c *accessExplainCmd) Run(a *app) error {
	if c.Claims == "" && c.TokenFile == "" && c.Key == "" {
		return badInput(errors.New("name the end user with --claims, --token-file or --key"))
	}
	if c.Issuer != "" && c.Claims == "" {
		return badInput(errors.New("--issuer needs --claims; a key or a JWT has its own claims_from"))
	}
	cfg, err := c.load()
	if err != nil {
		return err
	}
	def, err := definitionNamed(cfg, c.View)
	if err != nil {
		return badInput(err)
	}
	p, absent, err := c.user(a.ctx, cfg)
	if err != nil {
		return err
	}
	e := explanation{declared: def.Rules(), claims: p.Claims, absent: absent, id: c.ID}
	if p.ClaimsFrom != nil {
		if err := e.addViewClaims(a.ctx, cfg, p, c.credential()); err != nil {
			return err
		}
	} else if c.Claims != "" {
		e.addIssuerHints(cfg)
	}
	compiled, err := compileWithSource(a.ctx, cfg, def)
	if err != nil {
		return err
	}
	e.view = compiled[0]
	if c.ID != "" {
		if e.document, err = previewDocument(a.ctx, cfg, def, e.view.StoredID(c.ID), "--id"); err != nil {
			return err
		}
	}
	result := e.print(a.stdout)
	if c.Expect != nil && *c.Expect != result {
		return &exitError{code: exitDifferent, err: fmt.Errorf("expected %s, but it is %s", *c.Expect, result)}
	}
	return nil
}

// definitionNamed returns one view of a configuration.
func definitionNamed(cfg *config.Config, name string) (*views.Definition, error) {
	defs, err := daemon.ParseViews(cfg)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, def := range defs {
		if def.Name == name {
			return def, nil
		}
		names = append(names, def.Name)
	}
	if near, ok := diag.Nearest(name, names); ok {
		return nil, fmt.Errorf("no file declares a view %q; did you mean %q?", name, near)
	}
	return nil, fmt.Errorf("no file declares a view %q; see views in %s", name, cfg.File)
}

// compileWithSource compiles views with the tables that the source has now, and with those of folds.
func compileWithSource(ctx context.Context, cfg *config.Config, defs ...*views.Definition) ([]*views.View, error) {
	var memory follow.Memory
	if config.HealingOf(cfg).Follows {
		memory = check.Memory(ctx, cfg)
	}
	tables, err := sourceTables(ctx, cfg, memory.Tables)
	if err != nil {
		return nil, badInput(fmt.Errorf("read the tables of the source: %w; see: lanternist check", err))
	}
	return compileWithTables(ctx, cfg, memory, tables, defs...)
}

// compileWithTables compiles views with some tables of the source, and with those of folds.
func compileWithTables(ctx context.Context, cfg *config.Config, memory follow.Memory, tables []*row.Schema, defs ...*views.Definition) ([]*views.View, error) {
	contracts, err := events.LoadContracts(cfg)
	if err != nil {
		return nil, badInput(err)
	}
	declared, err := events.DeclaredFolds(cfg, contracts, tables)
	if err != nil {
		return nil, badInput(err)
	}
	compiled, err := views.CompileContext(ctx, memory.Apply(defs, config.HealingOf(cfg).Follows), slices.Concat(tables, folds.Definitions(declared)))
	if err != nil {
		return nil, badInput(err)
	}
	return compiled, nil
}

func sourceTables(ctx context.Context, cfg *config.Config, former follow.Tables) ([]*row.Schema, error) {
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	source := capture.SourceConfig(cfg)
	conn, err := cdc.Connect(ctx, source)
	if err != nil {
		return nil, err
	}
	defer capture.CloseQuietly(conn)
	if len(former) > 0 {
		if source.Tables, _, err = former.Read(ctx, source, source.Tables); err != nil {
			return nil, err
		}
	}
	return cdc.LoadCatalog(ctx, conn, source.Tables)
}

// previewDocument asks the daemon to compose a document by a definition. A missing document is an error, so that a
// mistyped id does not pass as forbidden. user names the flag or the setting that needs the document.
func previewDocument(ctx context.Context, cfg *config.Config, def *views.Definition, id, user string) ([]byte, error) {
	client, err := remote.NewClient(cfg)
	if err != nil {
		return nil, badInput(err)
	}
	var answer struct {
		Problems  []struct{ Text string }
		Notes     []string
		Documents []struct {
			Document json.RawMessage
			Error    string
		}
	}
	err = client.PostJSON(ctx, "/v1/preview", map[string]any{"yaml": def.Source(), "ids": []string{id}}, &answer)
	switch {
	case errors.Is(err, remote.ErrNoDaemon):
		return nil, fmt.Errorf("%w; %s needs it to compose the document; start it: lanternist run", err, user)
	case err != nil:
		return nil, remote.Refusal(err, http.StatusNotImplemented)
	case len(answer.Problems) > 0:
		return nil, fmt.Errorf("the daemon cannot compile view %s: %s; see: lanternist apply --dry-run", def.Name, answer.Problems[0].Text)
	case len(answer.Notes) > 0:
		return nil, fmt.Errorf("document %q of view %s may be incomplete: %s", id, def.Name, answer.Notes[0])
	case len(answer.Documents) > 0 && answer.Documents[0].Error != "":
		return nil, fmt.Errorf("document %q of view %s cannot be composed: %s", id, def.Name, answer.Documents[0].Error)
	case len(answer.Documents) == 0 || answer.Documents[0].Document == nil:
		return nil, noDocument(def, id)
	}
	return answer.Documents[0].Document, nil
}

var errNoDocument = errors.New("no document")

func noDocument(def *views.Definition, id string) error {
	return fmt.Errorf("view %s has %w %q", def.Name, errNoDocument, id)
}
