package main

import (
	"errors"

	"github.com/lanternist/lanternist/cmd/lanternist/dev"
)

type devCmd struct {
	configFlag
	Relays    bool     `help:"Also run relays, which send events to their real targets."`
	Processes bool     `help:"Also run processes, which write to the database and call their real services."`
	Verbose   bool     `help:"Print the daemon's whole log."`
	Pause     bool     `xor:"mode" help:"Start no daemon. Disconnect the running ones while the command runs, so that it can drop the database."`
	Clean     bool     `xor:"mode" help:"Start no daemon. Remove what killed runs have left."`
	Command   []string `arg:"" optional:"" passthrough:"partial" help:"A program and its arguments, after --. It starts with LANTERNIST_URL when the views are ready. Its exit code is returned."`
}

// Run runs a temporary daemon until a signal, or until the command ends.
func (c *devCmd) Run(a *app) (err error) {
	o := dev.Options{File: c.File, Version: version, Relays: c.Relays, Processes: c.Processes, Output: a.stderr}
	if c.Verbose {
		o.Logger = a.logger
	}
	if len(c.Command) > 0 && c.Command[0] == "--" { // the parser passes it on
		c.Command = c.Command[1:]
	}
	var code int
	switch {
	case (c.Pause || c.Clean) && (c.Relays || c.Processes || c.Verbose):
		return badInput(errors.New("--pause and --clean start no daemon; remove --relays, --processes and --verbose"))
	case c.Pause && len(c.Command) == 0:
		return badInput(errors.New("--pause needs a command, for example: lanternist dev --pause -- bin/rails db:reset"))
	case c.Clean && len(c.Command) > 0:
		return badInput(errors.New("--clean runs no command; remove one of the two"))
	case c.Clean:
		return dev.Clean(a.ctx, o)
	case c.Pause:
		code, err = dev.Pause(a.ctx, o, c.Command)
	case len(c.Command) > 0:
		code, err = dev.RunCommand(a.ctx, o, c.Command)
	default:
		return dev.Run(a.ctx, o)
	}
	if code != exitOK {
		return &exitError{code: code, err: err}
	}
	return err
}
