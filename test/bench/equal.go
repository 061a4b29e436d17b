package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
)

// awaitDocuments waits until all documents of a view in Postgres equal its Truth, which returns them as jsonb in the
// order of their ids' bytes.
func (d *daemon) awaitDocuments(ctx context.Context, what subject) error {
	stored := "SELECT _id, _doc::jsonb::text FROM " + generationTable(what) + ` WHERE _deleted IS NULL ORDER BY _id COLLATE "C"`
	return awaitEqual(ctx, d.database.url, what.Truth, d.viewsURL, stored)
}

// equalWithin is how long a copy may differ from the source after the traffic has ended.
const equalWithin = 30 * time.Second

// awaitEqual waits until a query of a copy returns the same documents as a query of the source.
func awaitEqual(ctx context.Context, source, truth, target, query string) error {
	want, err := loadDocuments(ctx, source, truth)
	if err != nil {
		return err
	}
	for began := time.Now(); ; {
		got, err := loadDocuments(ctx, target, query)
		if err != nil || slices.Equal(got, want) {
			return err
		}
		if time.Since(began) > equalWithin {
			for i := range min(len(got), len(want)) {
				if got[i] != want[i] {
					return fmt.Errorf("compare documents: got %v, want %v", got[i], want[i])
				}
			}
			return fmt.Errorf("compare documents: got %d, want %d", len(got), len(want))
		}
		if err := backoff.Sleep(ctx, statusEvery); err != nil {
			return err
		}
	}
}
