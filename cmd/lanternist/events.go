package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"time"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/internal/yamlfile"
)

type eventsCmd struct {
	Export eventsExportCmd `cmd:"" help:"Print stored events as JSON lines in order, from journal and archive. The daemon may run."`
	Tail   eventsTailCmd   `cmd:"" help:"Print events as they happen, until it is interrupted."`
	Chain  eventsChainCmd  `cmd:"" help:"Print the events that caused an event, and those that it caused."`
	Graph  eventsGraphCmd  `cmd:"" help:"Print a Mermaid graph of event types. Each arrow leads from a cause to its effect, with count and delay."`
	Match  eventsMatchCmd  `cmd:"" help:"Print which events are sent to the target of a consumer."`
}

// eventsFilter selects the events that a command prints.
type eventsFilter struct {
	configFlag
	Table         []string `help:"Only changes of this table: schema.table, or schema.* for all tables of a schema. May be repeated." placeholder:"TABLE"`
	Type          []string `help:"Only events of this type: order.placed, or order.* for all that begin like this. May be repeated." placeholder:"TYPE"`
	Subject       string   `help:"Only events with this subject, such as public.orders/42." placeholder:"SUBJECT"`
	Key           string   `help:"Only events of rows with this primary key: 42." placeholder:"KEY"`
	CorrelationID string   `help:"Only events with this correlation id." placeholder:"ID"`
	Consumer      string   `help:"Only the events of this configured consumer, in its versions." placeholder:"NAME"`
}

// query returns the filter as parameters of the API.
func (f *eventsFilter) query() url.Values {
	query := url.Values{"limit": {"1000"}, "table": f.Table, "type": f.Type}
	setQuery(query, "subject", f.Subject)
	setQuery(query, "key", f.Key)
	setQuery(query, "correlation_id", f.CorrelationID)
	setQuery(query, "consumer", f.Consumer)
	return query
}

// validate returns an error if the filter is invalid.
func (f *eventsFilter) validate() error {
	filter := envelopes.Filter{Tables: f.Table, Types: f.Type, Subject: f.Subject, Key: f.Key, CorrelationID: f.CorrelationID}
	return filter.Validate()
}

type eventsExportCmd struct {
	eventsFilter
	From string `help:"Where to start: an event's offset, or the position (0/16B3748) or time (2026-01-31T12:00:00Z) of its commit. Default: the oldest." placeholder:"OFFSET|LSN|TIME"`
	To   string `help:"The last event, as for --from, with the rest of its transaction. Default: the newest." placeholder:"OFFSET|LSN|TIME"`
	// Audit needs a running daemon.
	Audit bool `help:"Read from the index of events, which has older events than the journal and finds rare ones quickly. The daemon must run."`
}

type eventsGraphCmd struct {
	eventsFilter
	Since string `default:"1h" help:"How far back events are read." placeholder:"DURATION"`
	Audit bool   `help:"Read from the index of events. The daemon must run."`
}

// Run reads events as export does, and prints the graph of their causes.
func (c *eventsGraphCmd) Run(a *app) error {
	since, err := yamlfile.ParseDuration(c.Since)
	if err != nil {
		return badInput(fmt.Errorf("--since: %w", err))
	}
	graph := newCauseGraph()
	export := eventsExportCmd{eventsFilter: c.eventsFilter, Audit: c.Audit, From: time.Now().Add(-since).UTC().Format(time.RFC3339)}
	if err := export.Run(&app{ctx: a.ctx, stdout: graph, stderr: a.stderr}); err != nil {
		return err
	}
	_, err = io.WriteString(a.stdout, graph.Mermaid())
	return err
}

type eventsTailCmd struct {
	eventsFilter
	From string `help:"Begin in the past, as for export. Default: now." placeholder:"OFFSET|LSN|TIME"`
	JSON bool   `help:"Print JSON lines."`
}

// eventsAnswer is a page of events from the API.
type eventsAnswer struct {
	Events []json.RawMessage `json:"events"`
	Next   string            `json:"next"`
	Head   string            `json:"head"`
	Done   bool              `json:"done"`
	Notes  []string          `json:"notes"`
}

// printNotes prints the API's notes about parts of the request that may be mistakes.
func (p *eventsAnswer) printNotes(w io.Writer) {
	for _, note := range p.Notes {
		fmt.Fprintf(w, "Note: %s\n", note)
	}
}

// Run prints events of the running daemon. Without one, it reads the stored journal.
func (c *eventsExportCmd) Run(a *app) error {
	r := stream.Range{To: stream.End()}
	var err error
	if c.From != "" {
		if r.From, err = stream.ParsePosition(c.From); err != nil {
			return badInput(fmt.Errorf("--from: %w", err))
		}
		if r.From == stream.End() {
			return badInput(errors.New("--from: nothing that is stored is after the end; see: lanternist events tail"))
		}
	}
	if c.To != "" {
		if r.To, err = stream.ParsePosition(c.To); err != nil {
			return badInput(fmt.Errorf("--to: %w", err))
		}
	}
	if err := c.validate(); err != nil {
		return badInput(err)
	}
	cfg, client, err := c.connect()
	if err != nil {
		return err
	}
	out := bufio.NewWriterSize(a.stdout, 64<<10)
	export := func(ctx context.Context, client *remote.Client) error { return c.ask(ctx, client, r, out, a.stderr) }
	if c.Audit {
		err = export(a.ctx, client)
	} else {
		err = a.withAPI(cfg, client, daemon.Offline.ReadEvents, export)
	}
	return errors.Join(remote.Refusal(err), out.Flush())
}

// ask prints the events that the API returns, up to the end that the journal had at the first request.
func (c *eventsExportCmd) ask(ctx context.Context, client *remote.Client, r stream.Range, out, notes io.Writer) error {
	query := c.query()
	setFrom(query, c.From)
	query.Set("to", r.To.String())
	if c.Audit {
		query.Set("source", "audit")
	}
	for first := true; ; first = false {
		var page eventsAnswer
		if err := client.Get(ctx, "/v1/events", query, &page); err != nil {
			return err
		}
		if first {
			page.printNotes(notes)
		}
		for _, raw := range page.Events {
			if _, err := fmt.Fprintf(out, "%s\n", raw); err != nil {
				return err
			}
		}
		if page.Done {
			return nil
		}
		query.Set("cursor", page.Next)
		if r.To == stream.End() { // without newer events, or the export might never end
			query.Set("to", page.Head)
			r.To = stream.Position{}
		}
	}
}

// setFrom makes the API begin with the event at an offset. The API itself begins after the position that it is given.
func setFrom(query url.Values, from string) {
	if o, err := event.ParseOffset(from); err == nil && o > 0 {
		from = envelopes.Upto(o - 1).String()
	}
	if from != "" && from != stream.Beginning().String() {
		query.Set("from", from)
	}
}

// Run follows the journal of the running daemon.
func (c *eventsTailCmd) Run(a *app) error {
	if c.From != "" {
		if _, err := stream.ParsePosition(c.From); err != nil {
			return badInput(fmt.Errorf("--from: %w", err))
		}
	}
	if err := c.validate(); err != nil {
		return badInput(err)
	}
	cfg, client, err := c.connect()
	if err != nil {
		return err
	}
	err = c.follow(a, client, min(10*time.Second, cfg.HTTP.MaxWait.D()))
	switch {
	case a.ctx.Err() != nil:
		return nil //nolint:nilerr // interrupted by the user
	case errors.Is(err, remote.ErrNoDaemon):
		return fmt.Errorf("%w; what is stored can be had with: lanternist events export", err)
	}
	return remote.Refusal(err)
}

func (c *eventsTailCmd) follow(a *app, client *remote.Client, wait time.Duration) error {
	query := c.query()
	setFrom(query, c.From)
	if c.From == "" || c.From == stream.End().String() {
		var page eventsAnswer
		if err := client.Get(a.ctx, "/v1/events", url.Values{"limit": {"1"}}, &page); err != nil {
			return err
		}
		query.Set("from", page.Head+"-end")
	}
	query.Set("wait", wait.String())
	for first := true; ; first = false {
		var page eventsAnswer
		if err := client.Get(a.ctx, "/v1/events", query, &page); err != nil {
			return err
		}
		if first {
			page.printNotes(a.stderr)
		}
		for _, raw := range page.Events {
			if err := c.print(a.stdout, raw); err != nil {
				return err
			}
		}
		query.Set("cursor", page.Next)
	}
}

func (c *eventsTailCmd) print(w io.Writer, raw json.RawMessage) error {
	if c.JSON {
		_, err := fmt.Fprintf(w, "%s\n", raw)
		return err
	}
	var e struct {
		Place     event.Place `json:"offset"`
		Type      string      `json:"event_type"`
		Subject   string      `json:"subject"`
		Timestamp string      `json:"timestamp"`
		Data      struct {
			Changed []string `json:"changed"`
		} `json:"data"`
	}
	if err := json.Unmarshal(raw, &e); err != nil {
		return fmt.Errorf("read event: %w", err)
	}
	text := fmt.Sprintf("%s  %-14s %-28s %s", e.Timestamp, e.Place, e.Type, e.Subject)
	if len(e.Data.Changed) > 0 {
		text += fmt.Sprintf("  %v", e.Data.Changed)
	}
	_, err := fmt.Fprintln(w, output.EscapeLine(text))
	return err
}
