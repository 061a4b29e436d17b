package httpapi

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/views/plan"
)

// errNoBacklog means that a backlog which is to be deleted does not exist, or is in use.
var errNoBacklog = errors.New("no removed relay or queue has this name")

// checkDeletions returns an error if a plan was asked to delete the backlog of an object that it does not remove.
func checkDeletions(p *plan.Plan) error {
	removed := slices.Clone(p.Kept)
	for _, o := range p.Objects {
		if o.Action == plan.Remove {
			removed = append(removed, o.Name)
		}
	}
	for _, name := range p.DeleteBacklogs {
		if !slices.Contains(removed, name) {
			return fmt.Errorf("delete the backlog of %q: %w; write queue.NAME or relay.NAME, and remove it from the configuration first%s",
				name, errNoBacklog, diag.Suggestion(name, removed))
		}
	}
	return nil
}
