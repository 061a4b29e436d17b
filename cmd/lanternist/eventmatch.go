package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/output"
)

type eventsMatchCmd struct {
	configFlag
	Consumer string `arg:"" help:"The consumer, as in events.consumers of the configuration."`
	File     string `arg:"" optional:"" help:"Events as JSON lines, as events export prints them. Default: the standard input."`
	Explain  bool   `help:"Say for each event whether it is sent, and if not, which field does not match."`
}

// eventLineMax bounds a line of events, in bytes. A row of Postgres has at most 1 GiB; events of views and rules are far smaller.
const eventLineMax = 64 << 20

// Run prints the events that are sent to the target of a consumer.
func (c *eventsMatchCmd) Run(a *app) (err error) {
	cfg, err := c.load()
	if err != nil {
		return err
	}
	unselected, err := events.Selection(a.ctx, cfg, c.Consumer)
	if err != nil {
		return badInput(err)
	}
	in := io.Reader(os.Stdin)
	if c.File != "" {
		file, err := os.Open(c.File)
		if err != nil {
			return badInput(err)
		}
		defer file.Close()
		in = file
	}
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, eventLineMax)
	out := bufio.NewWriter(a.stdout)
	defer func() { err = errors.Join(err, out.Flush()) }()
	for number := 1; lines.Scan(); number++ {
		if strings.TrimSpace(lines.Text()) == "" {
			continue
		}
		e, err := event.ParseEnvelope(lines.Bytes())
		if err != nil {
			return badInput(fmt.Errorf("line %d: %w", number, err))
		}
		c.print(out, lines.Bytes(), &e, unselected(&e))
	}
	if err := lines.Err(); err != nil {
		return badInput(fmt.Errorf("read events: %w", err))
	}
	return nil
}

func (c *eventsMatchCmd) print(out io.Writer, line []byte, e *event.Envelope, reasons []string) {
	switch {
	case !c.Explain && len(reasons) == 0:
		fmt.Fprintf(out, "%s\n", line)
	case c.Explain && len(reasons) == 0:
		fmt.Fprint(out, output.Escapef("%s %s: sent\n", e.ID, e.Type))
	case c.Explain:
		fmt.Fprint(out, output.Escapef("%s %s: not sent\n", e.ID, e.Type))
		for _, reason := range reasons {
			fmt.Fprintln(out, "  "+output.EscapeLine(reason))
		}
	}
}
