package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/url"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/output"
)

type eventsChainCmd struct {
	configFlag
	ID   string `arg:"" help:"The event's id."`
	From string `help:"Where the search for the event begins. Default: where its id says, or as far back as 3 seconds of searching reach." placeholder:"OFFSET|LSN|TIME"`
	JSON bool   `help:"Print as JSON."`
}

// chainAnswer is the API's answer about the causes and effects of an event.
type chainAnswer struct {
	Events []struct {
		Relation string          `json:"relation"`
		Event    json.RawMessage `json:"event"`
	} `json:"events"`
	Missing  string `json:"missing,omitempty"`
	Searched struct {
		From     string `json:"from"`
		To       string `json:"to"`
		Complete bool   `json:"complete"`
	} `json:"searched"`
}

// Run prints what caused an event, and what it caused. It asks the running daemon.
func (c *eventsChainCmd) Run(a *app) error {
	_, client, err := c.connect()
	if err != nil {
		return err
	}
	query := url.Values{"id": {c.ID}}
	setQuery(query, "from", c.From)
	var answer chainAnswer
	if err := client.Get(a.ctx, "/v1/events/chain", query, &answer); err != nil {
		if errors.Is(err, remote.ErrNoDaemon) {
			return fmt.Errorf("%w; what is stored can be had with: lanternist events export", err)
		}
		return remote.Refusal(err)
	}
	if c.JSON {
		return output.JSON(a.stdout, answer)
	}
	var rows [][]string
	for _, link := range answer.Events {
		var e struct {
			ID        string      `json:"event_id"`
			Place     event.Place `json:"offset"`
			Type      string      `json:"event_type"`
			Subject   string      `json:"subject"`
			Timestamp string      `json:"timestamp"`
		}
		if err := json.Unmarshal(link.Event, &e); err != nil {
			return fmt.Errorf("read event: %w", err)
		}
		rows = append(rows, []string{link.Relation, e.Timestamp, e.Place.String(), e.Type, e.Subject, e.ID})
	}
	if err := output.Table(a.stdout, []string{"", "TIME", "OFFSET", "TYPE", "SUBJECT", "ID"}, rows); err != nil {
		return err
	}
	if answer.Missing != "" {
		fmt.Fprint(a.stdout, output.Escapef("\nCause %s was not found: it is older than was looked, or no event but a command.\n", answer.Missing))
	}
	if !answer.Searched.Complete {
		fmt.Fprintf(a.stdout, "\nThere may be more: the journal was read from offset %s to %s, and goes on.\n", answer.Searched.From, answer.Searched.To)
	}
	return nil
}
