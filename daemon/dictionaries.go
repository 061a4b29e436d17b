package daemon

import (
	"context"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/projectors/postgres"
	"github.com/lanternist/lanternist/store/mirror"
)

// catchUpMax is how long an erasure waits for the views in Postgres to show the changes before it.
const catchUpMax = 10 * time.Second

// fillDictionaries counts the words of the personal views in Postgres again, so that their dictionaries lose the words
// that were overwritten in the source. It returns what is left.
func (k keptViews) fillDictionaries(ctx context.Context) (left []string, err error) {
	waiting, cancel := context.WithTimeout(ctx, catchUpMax)
	defer cancel()
	now, _ := k.mirror.Progress()
	for _, r := range k.state.get().projectors() {
		d := r.Definition()
		store, ok := d.Store.(*postgres.Store)
		if !ok {
			continue
		}
		if yes, err := k.personal(d.View); err != nil {
			return nil, err
		} else if !yes {
			continue
		}
		current := broadcast.Until(waiting, r.Watermark, func(at mirror.Progress) bool { return at.Offset >= now.Offset }) == nil
		const later = "; it is filled again within a day after the view has followed the source"
		switch n, err := store.FillDictionaries(ctx); {
		case err != nil:
			left = append(left, fmt.Sprintf("the dictionary of %s may have words about the subject: %v%s", r.Name(), err, later))
		case n > 0 && !current:
			left = append(left, fmt.Sprintf("%s is behind, so its dictionary may have words about the subject%s", r.Name(), later))
		}
	}
	return left, ctx.Err()
}
