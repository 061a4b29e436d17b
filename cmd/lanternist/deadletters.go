package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/store/deadletter"
)

type deadlettersCmd struct {
	List    deadlettersListCmd    `cmd:"" help:"List dead letters without their payloads."`
	Show    deadlettersShowCmd    `cmd:"" help:"Show a dead letter with its payload."`
	Redrive deadlettersRedriveCmd `cmd:"" help:"Try dead letters again, in the order of their offsets: one, those that match a filter, or all."`
	Discard deadlettersDiscardCmd `cmd:"" help:"Remove dead letters: one, those that match a filter, or all. Their documents stay withdrawn."`
	Watch   deadlettersWatchCmd   `cmd:"" help:"Print changes of dead letters as they happen, until it is interrupted."`
}

// letterFilter selects the letters that match all given flags.
type letterFilter struct {
	Projector string    `help:"Only those of this projector." placeholder:"NAME"`
	View      string    `help:"Only those of this view." placeholder:"NAME"`
	Document  string    `help:"Only those of this document or event." placeholder:"ID"`
	Class     string    `help:"Only those of this class: permanent, unembedded, waiting, or damaged." placeholder:"CLASS"`
	Reason    string    `help:"Only those with this text in the reason." placeholder:"TEXT"`
	Since     time.Time `help:"Only those since this time: 2026-01-31T12:00:00Z." placeholder:"TIME"`
	Until     time.Time `help:"Only those up to this time." placeholder:"TIME"`
}

// query returns the filter as parameters of the API.
func (f *letterFilter) query() url.Values {
	q := url.Values{}
	setQuery(q, "projector", f.Projector)
	setQuery(q, "view", f.View)
	setQuery(q, "document", f.Document)
	setQuery(q, "class", f.Class)
	setQuery(q, "reason", f.Reason)
	for name, t := range map[string]time.Time{"since": f.Since, "until": f.Until} {
		if !t.IsZero() {
			q.Set(name, t.Format(time.RFC3339Nano))
		}
	}
	return q
}

func (f *letterFilter) filter() deadletter.Filter {
	return deadletter.Filter{
		Projector: f.Projector, View: f.View, DocumentID: f.Document, Class: f.Class, Reason: f.Reason, Since: f.Since, Until: f.Until,
		WithSent: true,
	}
}

type deadlettersListCmd struct {
	configFlag
	letterFilter
	Limit int  `default:"100" help:"The largest number of results."`
	JSON  bool `help:"Print as JSON."`
}

type deadlettersShowCmd struct {
	configFlag
	JSON bool   `help:"Print as JSON. This is the default."`
	ID   string `arg:"" help:"The letter's id, as list prints it."`
}

// letter is a dead letter as the commands print it. It comes from the daemon or from the store.
type letter struct {
	ID          string          `json:"id"`
	Projector   string          `json:"projector"`
	View        string          `json:"view,omitempty"`
	Generation  int             `json:"generation,omitempty"`
	DocumentID  string          `json:"document_id"`
	Offset      event.Offset    `json:"offset"`
	Keys        []string        `json:"keys,omitempty"`
	Reason      string          `json:"reason"`
	Class       string          `json:"class"`
	Attempts    int             `json:"attempts"`
	Time        time.Time       `json:"time"`
	Last        time.Time       `json:"last,omitzero"`
	RetryAt     time.Time       `json:"retry_at,omitzero"`
	PayloadSize int             `json:"payload_size"`
	Payload     json.RawMessage `json:"payload,omitempty"`
}

func letterOf(l deadletter.Letter) letter {
	view, id := l.Document()
	out := letter{ID: l.ID, Projector: l.Projector, View: view, Generation: l.Generation, DocumentID: id, Offset: l.Offset,
		Keys: l.Keys, Reason: l.Reason, Class: l.Class, Attempts: l.Attempts, Time: l.Time, Last: l.Last, RetryAt: l.RetryAt, PayloadSize: l.PayloadSize}
	if json.Valid(l.Payload) {
		out.Payload = l.Payload
	}
	return out
}

// Run lists letters. Without a running daemon, it reads them from the store.
func (c *deadlettersListCmd) Run(a *app) error {
	cfg, client, err := c.connect()
	if err != nil {
		return err
	}
	letters, err := c.letters(a.ctx, cfg, client)
	if err != nil {
		return lettersError(err, "")
	}
	if c.JSON {
		return output.JSON(a.stdout, letters)
	}
	if len(letters) == 0 {
		fmt.Fprintln(a.stdout, "There are no dead letters.")
		return nil
	}
	rows := make([][]string, len(letters))
	for i, l := range letters {
		rows[i] = []string{l.ID, l.Projector, shownID(l.DocumentID), l.Offset.String(), l.Class, strconv.Itoa(l.Attempts), l.Time.Local().Format(time.DateTime), clip(l.Reason, 80)}
	}
	if err := output.Table(a.stdout, []string{"ID", "PROJECTOR", "DOCUMENT", "OFFSET", "CLASS", "ATTEMPTS", "PARKED", "REASON"}, rows); err != nil {
		return err
	}
	fmt.Fprintf(a.stdout, "\nOne of them with its payload: lanternist deadletters show %s\n", letters[0].ID)
	for _, line := range nextSteps(letters) {
		fmt.Fprintln(a.stdout, output.EscapeLine(line))
	}
	return nil
}

// nextSteps returns the commands that handle letters. Only letters of live generations can be redriven.
func nextSteps(letters []letter) []string {
	var redrive, discard []string
	seen := map[string]bool{}
	for _, l := range letters {
		if seen[l.Projector] {
			continue
		}
		seen[l.Projector] = true
		// The letters of a generation that is not live are stored under the name of that generation.
		if l.Generation != 0 && strings.HasSuffix(l.Projector, "-g"+strconv.Itoa(l.Generation)) {
			discard = append(discard, fmt.Sprintf("%s is not live, so its letters affect no reader. Discard them: lanternist deadletters discard --projector %s",
				l.Projector, commandArgument(l.Projector)))
		} else {
			redrive = append(redrive, fmt.Sprintf("Try those of %s again: lanternist deadletters redrive --projector %s", l.Projector, commandArgument(l.Projector)))
		}
	}
	if len(discard) == 0 {
		return []string{"Try them again: lanternist deadletters redrive --all"}
	}
	return append(redrive, discard...)
}

func (c *deadlettersListCmd) letters(ctx context.Context, cfg *config.Config, client *remote.Client) ([]letter, error) {
	letters := []letter{}
	query := c.query()
	for len(letters) < c.Limit {
		query.Set("limit", strconv.Itoa(min(c.Limit-len(letters), 1000)))
		var page struct {
			Letters []letter `json:"letters"`
			Cursor  string   `json:"cursor"`
		}
		err := client.Get(ctx, "/v1/deadletters", query, &page)
		if errors.Is(err, remote.ErrNoDaemon) {
			return c.stored(ctx, cfg)
		}
		if err != nil {
			return nil, err
		}
		letters = append(letters, page.Letters...)
		if page.Cursor == "" {
			break
		}
		query.Set("cursor", page.Cursor)
	}
	return letters, nil
}

// errEnough ends a listing that has reached its limit.
var errEnough = errors.New("enough")

func (c *deadlettersListCmd) stored(ctx context.Context, cfg *config.Config) ([]letter, error) {
	letters := []letter{}
	err := stores.With(ctx, cfg, stores.Letters, func(s *stores.Stores) error {
		return s.Letters.List(ctx, c.filter(), func(l deadletter.Letter) error {
			if len(letters) == c.Limit {
				return errEnough
			}
			letters = append(letters, letterOf(l))
			return nil
		})
	})
	if errors.Is(err, errEnough) {
		err = nil
	}
	return letters, err
}

// Run shows one letter.
func (c *deadlettersShowCmd) Run(a *app) error {
	cfg, client, err := c.connect()
	if err != nil {
		return err
	}
	var l letter
	err = client.Get(a.ctx, "/v1/deadletters/"+url.PathEscape(c.ID), nil, &l)
	if errors.Is(err, remote.ErrNoDaemon) {
		err = stores.With(a.ctx, cfg, stores.Letters, func(s *stores.Stores) error {
			stored, ok, err := s.Letters.Get(a.ctx, c.ID)
			if err == nil && !ok {
				err = badInput(fmt.Errorf("there is no dead letter %s; see: lanternist deadletters list", c.ID))
			}
			l = letterOf(stored)
			return err
		})
	}
	if err != nil {
		return lettersError(err, c.ID)
	}
	return output.JSON(a.stdout, l)
}

// shownID returns a document id as it is printed. An empty one is quoted, to be visible.
func shownID(id string) string { return cmp.Or(id, `""`) }

// clip returns the beginning of a text, in one line of at most so many characters.
func clip(text string, most int) string {
	r := []rune(text)
	for i := range r {
		if r[i] < ' ' {
			r[i] = ' '
		}
	}
	if len(r) > most {
		return string(r[:most-1]) + "…"
	}
	return string(r)
}
