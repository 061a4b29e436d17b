package main

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/output"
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

// Run lists letters. Without a running daemon, it reads them from the store.
func (c *deadlettersListCmd) Run(a *app) error {
	cfg, client, err := c.connect()
	if err != nil {
		return err
	}
	var letters []wire.Letter
	err = a.withAPI(cfg, client, daemon.Offline.ReadLetters, func(ctx context.Context, client *remote.Client) (err error) {
		letters, err = c.letters(ctx, client)
		return err
	})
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
func nextSteps(letters []wire.Letter) []string {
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

func (c *deadlettersListCmd) letters(ctx context.Context, client *remote.Client) ([]wire.Letter, error) {
	letters := []wire.Letter{}
	query := c.query()
	for len(letters) < c.Limit {
		query.Set("limit", strconv.Itoa(min(c.Limit-len(letters), 1000)))
		var page wire.LettersBody
		if err := client.Get(ctx, "/v1/deadletters", query, &page); err != nil {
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

// Run shows one letter.
func (c *deadlettersShowCmd) Run(a *app) error {
	cfg, client, err := c.connect()
	if err != nil {
		return err
	}
	var l wire.Letter
	err = a.withAPI(cfg, client, daemon.Offline.ReadLetters, func(ctx context.Context, client *remote.Client) error {
		return client.Get(ctx, "/v1/deadletters/"+url.PathEscape(c.ID), nil, &l)
	})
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
