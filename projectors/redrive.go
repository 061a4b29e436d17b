package projectors

import (
	"context"
	"fmt"

	"github.com/lanternist/lanternist/store/deadletter"
)

// Redrive tries to write the documents of this projector's dead letters again. The updater of the live generation
// composes them from the present rows, as if an event had affected them. The letters of documents that the sink accepts
// are removed. Documents that it refuses are parked again, with all attempts counted. After an error some may not have
// been tried; nothing is lost.
func (r *Runner) Redrive(ctx context.Context, letters []deadletter.Letter) error {
	ids := make([]string, 0, len(letters))
	seen := map[string]bool{}
	for i := range letters {
		l := &letters[i]
		if l.Projector != r.projector.cfg.Name {
			return fmt.Errorf("redrive dead letter %s: it is of %s, not of %s", l.ID, l.Projector, r.projector.cfg.Name)
		}
		if l.Class == deadletter.Damaged {
			continue // its document is no longer known
		}
		if !seen[l.DocumentID] {
			seen[l.DocumentID] = true
			ids = append(ids, l.DocumentID)
		}
	}
	return r.Refresh(ctx, ids)
}
