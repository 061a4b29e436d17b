package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"

	"golang.org/x/term"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/store/deadletter"
)

// letterChoice selects the letters that a command changes.
type letterChoice struct {
	configFlag
	ID string `arg:"" optional:"" help:"The letter's id, as list prints it."`
	letterFilter
	All    bool `help:"All of them."`
	DryRun bool `help:"Only print what would be done."`
	JSON   bool `help:"Print the outcome as JSON."`
}

// check returns an error if the filter is invalid, or unless either a filter or --all is given.
func (c *letterChoice) check(do string) error {
	f := deadletter.Filter{
		ID: c.ID, Projector: c.Projector, View: c.View, DocumentID: c.Document, Class: c.Class, Reason: c.Reason, Since: c.Since, Until: c.Until,
	}
	switch {
	case f.All() && !c.All:
		return badInput(fmt.Errorf("say which dead letters to %s: an id, a filter such as --projector, or --all; see: lanternist deadletters list", do))
	case !f.All() && c.All:
		return badInput(fmt.Errorf("--all and an id or a filter exclude each other; leave one of them out: lanternist deadletters %s --all", do))
	}
	if err := f.Validate(); err != nil {
		return badInput(fmt.Errorf("%w; see: lanternist deadletters list", err))
	}
	return nil
}

func (c *letterChoice) query() url.Values {
	q := c.letterFilter.query()
	setQuery(q, "id", c.ID)
	setFlag(q, "all", c.All)
	setFlag(q, "dry_run", c.DryRun)
	return q
}

// letterWork is the API's description of work on letters, done or planned. --json prints it.
type letterWork wire.LettersWork

type deadlettersRedriveCmd struct{ letterChoice }

// Run makes the running daemon redrive letters, and waits for it.
func (c *deadlettersRedriveCmd) Run(a *app) error {
	if err := c.check("redrive"); err != nil {
		return err
	}
	_, client, err := c.connect()
	if err != nil {
		return err
	}
	work, err := c.ask(a.ctx, client, http.MethodPost, "/v1/deadletters/redrive", a.newProgress("redrive dead letters", "letters"))
	if errors.Is(err, remote.ErrNoDaemon) {
		return fmt.Errorf("%w; letters are tried again by the daemon that writes the documents; start it: lanternist run --config %s", err, c.File)
	}
	if err != nil {
		return lettersError(err, c.ID)
	}
	return c.print(a, work)
}

// lettersError makes a command exit with exitBadInput for wrong flags, and for the id of a letter that does not exist.
// An unknown view or projector is exitFailed, as in all commands.
func lettersError(err error, id string) error {
	if id != "" {
		return remote.Refusal(err, http.StatusNotFound)
	}
	return remote.Refusal(err)
}

// ask starts work on the letters, and waits for its end. If this command ends early, the daemon continues.
func (c *letterChoice) ask(ctx context.Context, client *remote.Client, method, path string, bar *output.Progress) (work letterWork, err error) {
	defer bar.Finish()
	err = client.Do(ctx, method, path, c.query(), &work)
	for err == nil && work.State == "running" {
		bar.Set(int64(work.Done+work.Left), int64(work.Letters))
		err = poll(ctx, client, "/v1/deadletters/"+work.Kind, &work, "the daemon goes on with the "+work.Kind+": lanternist status")
	}
	return work, err
}

// print prints what was done, or would be. It returns an error if the work failed or letters were refused again.
func (c *letterChoice) print(a *app, w letterWork) error {
	if c.JSON {
		if err := output.JSON(a.stdout, w); err != nil {
			return err
		}
	} else {
		for _, line := range w.lines() {
			fmt.Fprintln(a.stdout, output.EscapeLine(line))
		}
	}
	switch {
	case w.State == "planned":
		return nil
	case w.Error != "" && w.Kind == "redrive":
		return fmt.Errorf("%s, the others are where they were: %s", goneOf(w.Done, w.Letters, "dead letter"), w.Error)
	case w.Error != "":
		return fmt.Errorf("%s, the others are where they were: %s; see: lanternist deadletters list", goneOf(w.Done, w.Letters, "dead letter"), w.Error)
	case w.Left > 0 && w.Kind == "redrive":
		return fmt.Errorf("%s refused again; see why: lanternist deadletters list", output.Count(w.Left, "dead letter was", "dead letters were"))
	}
	return nil
}

func (w *letterWork) lines() []string {
	if w.Letters == 0 {
		return []string{"There are no dead letters."}
	}
	var lines []string
	for _, p := range w.Projectors {
		switch {
		case p.Refusal != "":
			lines = append(lines, fmt.Sprintf("%s: %s, not tried: %s", p.Projector, output.Count(p.Letters, "letter", "letters"), p.Refusal))
		case w.State == "planned":
			lines = append(lines, fmt.Sprintf("%s: %s would be %s, in this order:", p.Projector, output.Count(p.Letters, "letter", "letters"), p.Action))
			for i, id := range p.IDs {
				lines = append(lines, fmt.Sprintf("  %s  %s", p.Offsets[i], id))
			}
			if more := p.Letters - len(p.IDs); more > 0 {
				lines = append(lines, fmt.Sprintf("  and %s more", output.Thousands(more)))
			}
		case w.Kind == "redrive":
			if w.Error != "" { // Left does not count those that were not tried
				p.Left = p.Letters - p.Done
			}
			lines = append(lines, fmt.Sprintf("%s: %s, %s left", p.Projector, goneOf(p.Done, p.Letters, "letter"), output.Count(p.Left, "is", "are")))
		}
	}
	if w.Kind == "discard" && w.State != "planned" {
		lines = append(lines, output.Count(w.Done, "dead letter", "dead letters")+" discarded.")
	}
	if w.State == "planned" {
		lines = append(lines, "Nothing was changed.")
	}
	return lines
}

// goneOf returns a text such as "2 of 9 letters are gone".
func goneOf(done, total int, noun string) string {
	verb := "are"
	if done == 1 || total == 1 {
		verb = "is"
	}
	return fmt.Sprintf("%s of %s %s gone", output.Thousands(done), output.Count(total, noun, noun+"s"), verb)
}

type deadlettersDiscardCmd struct {
	letterChoice
	Yes bool `short:"y" help:"Discard all without asking."`
}

// Run discards letters. Without a running daemon, it removes them from the store.
func (c *deadlettersDiscardCmd) Run(a *app) error {
	if err := c.check("discard"); err != nil {
		return err
	}
	cfg, client, err := c.connect()
	if err != nil {
		return err
	}
	if c.All && !c.DryRun && !c.Yes {
		if err := confirm(a, "Discard all dead letters? Their documents stay as they are in the sinks, and nothing tells any more that they are not right.",
			"all dead letters would be discarded, and there is no terminal to ask: add --yes", "nothing was discarded"); err != nil {
			return err
		}
	}
	var work letterWork
	err = a.withAPI(cfg, client, daemon.Offline.DiscardLetters, func(ctx context.Context, client *remote.Client) (err error) {
		work, err = c.ask(ctx, client, http.MethodDelete, "/v1/deadletters", a.newProgress("discard dead letters", "letters"))
		return err
	})
	if err != nil {
		return lettersError(err, c.ID)
	}
	return c.print(a, work)
}

// confirm asks on the terminal. It returns an error with the text noTerminal if it cannot ask, and with the text
// declined if the answer is not yes.
func confirm(a *app, question, noTerminal, declined string) error {
	if !term.IsTerminal(int(os.Stdin.Fd())) {
		return badInput(errors.New(noTerminal))
	}
	fmt.Fprintf(a.stderr, "%s [y/N] ", question)
	answer, err := bufio.NewReader(os.Stdin).ReadString('\n')
	if err != nil || !strings.HasPrefix(strings.ToLower(strings.TrimSpace(answer)), "y") {
		return badInput(errors.New(declined))
	}
	return nil
}
