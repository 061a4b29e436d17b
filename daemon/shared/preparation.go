package shared

import (
	"context"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/store/control"
)

const (
	keyPreparation    = "deployment/preparation"
	preparationFormat = 1
)

// Preparation has the files of the last `apply --prepare`, until an apply completes or cancels it. A daemon without a
// cluster stores it, too. It is immutable.
type Preparation struct {
	Format int       `json:"format"`
	Since  time.Time `json:"since"`
	Target *Target   `json:"target"`
	// Excluded is source.exclude_columns meanwhile. It may be neither that of the old files nor that of the new ones.
	Excluded []string `json:"excluded,omitempty"`
	// Embedders names those that the files change. Their views are not built before the apply.
	Embedders []string `json:"embedders,omitempty"`
	// Unfit is the FilesHash of the files, if a start has prepared them because they did not fit.
	Unfit string `json:"unfit,omitempty"`
}

// ReadPreparation returns the stored preparation, or nil.
func ReadPreparation(ctx context.Context, store control.Store) (*Preparation, error) {
	p := &Preparation{}
	if found, err := jsonrecord.Read(ctx, store, keyPreparation, preparationFormat, p); err != nil || !found {
		return nil, err
	}
	return p, nil
}

// Write stores the preparation.
func (p Preparation) Write(ctx context.Context, store control.Store) error {
	p.Format = preparationFormat
	return jsonrecord.Write(ctx, store, keyPreparation, p)
}

// DeletePreparation deletes the stored preparation.
func DeletePreparation(ctx context.Context, store control.Store) error {
	if err := store.Delete(ctx, keyPreparation); err != nil {
		return fmt.Errorf("end the preparation: %w", err)
	}
	return nil
}
