package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/lanternist/lanternist/cmd/lanternist/removal"
)

type removeCmd struct {
	configFlag
	Yes        bool `help:"Do not ask for confirmation."`
	DryRun     bool `help:"Only show what would be removed."`
	Archive    bool `help:"Also remove the journal's archive and the copies of the mirror from the blob store."`
	KeepSchema bool `help:"Keep the SQL schema lanternist even if its outbox and its event store are empty."`
	Copies     bool `help:"Keep the deployment, and remove only the views that a dump of another database has brought into postgres.schema."`
}

// Run shows what Lanternist has in the source, the sinks and on disk, and removes it.
func (c *removeCmd) Run(a *app) (err error) {
	if c.Copies && (c.Archive || c.KeepSchema) {
		return badInput(errors.New("--copies keeps the deployment; leave out --archive and --keep-schema"))
	}
	cfg, err := c.load()
	if err != nil {
		return err
	}
	r, err := removal.Find(a.ctx, cfg, removal.Options{Archive: c.Archive, KeepSchema: c.KeepSchema, Copies: c.Copies})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	r.Print(a.stdout)
	if !r.IsEmpty() && !c.DryRun {
		if !c.Yes {
			if err := confirm(a, "\nRemove all of this? It cannot be undone.",
				"nothing was removed: there is no terminal to ask for confirmation; add --yes", "nothing was removed"); err != nil {
				return err
			}
		}
		r.Run(a.ctx, a.stdout)
	}
	if a.ctx.Err() != nil {
		return fmt.Errorf("%w; run it again to remove the rest", context.Cause(a.ctx))
	}
	if len(r.Left) > 0 {
		return fmt.Errorf("not everything was removed:\n  %s\nrun the command again when this is resolved", strings.Join(r.Left, "\n  "))
	}
	if !c.DryRun {
		fmt.Fprintln(a.stdout, "\n"+r.Conclusion())
	}
	return nil
}
