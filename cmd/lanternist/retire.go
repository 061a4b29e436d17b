package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/internal/output"
)

// retire makes the daemon remove the generations that it keeps besides the live one.
func (c *rebuildCmd) retire(a *app, client *remote.Client) error {
	outcomes, err := c.ask(a.ctx, a.stderr, client, &output.Progress{})
	switch {
	case errors.Is(err, remote.ErrNoDaemon):
		return fmt.Errorf("%w; start it with: lanternist run --config %s", err, c.File)
	case err != nil:
		return err
	}
	var failed []string
	for _, o := range outcomes {
		if o.Error != "" {
			failed = append(failed, fmt.Sprintf("in %s: %s", o.Sink, o.Error))
		} else if !c.JSON {
			fmt.Fprintf(a.stdout, "%s: %s removed\n", o.Sink, output.Count(o.Generations, "older generation", "older generations"))
		}
	}
	if c.JSON {
		err = output.JSON(a.stdout, outcomes)
	}
	if len(failed) > 0 {
		return fmt.Errorf("retire of %s did not succeed %s", c.View, strings.Join(failed, ", "))
	}
	return err
}
