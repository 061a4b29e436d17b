package check

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// EstimateCost predicts the space that a deployment needs, and the time of its first load.
//
// It encodes a sample of rows and documents as the stores would, and scales the sizes by the catalog. It writes
// nothing, and no result or error contains a value of the source. docs/operation/sizing.md has the limits and the
// measurements.

// timeout limits an estimate. Tables get a third of it and views another, before their samples are reduced.
const timeout = 30 * time.Second

// SizingRequest describes a deployment.
type SizingRequest struct {
	Source  cdc.Config
	Mirror  mirror.Config
	Tables  []*row.Schema // without excluded columns
	Views   []*views.View
	SinksOf func(*views.View) []string
	IsUsed  func(table *row.Schema, column string) bool
	// OnlyUsed reports that only used columns are stored, and read. Estimate.All is then nil.
	OnlyUsed bool
}

// Estimate is the cost of a deployment. If Error is set, it has nothing else.
type Estimate struct {
	Error       string `json:"error,omitempty"`
	Rows        int64  `json:"rows,omitempty"`
	SourceBytes int64  `json:"source_bytes,omitempty"` // of the tables, with TOAST and without indexes
	// CountedSince is when the source began to count changes.
	CountedSince time.Time  `json:"counted_since,omitzero"`
	All          *Cost      `json:"all_columns,omitempty"`
	Used         *Cost      `json:"used_columns,omitempty"`
	Views        []ViewSize `json:"views,omitempty"`
}

// Cost has the figures that depend on which columns are stored.
type Cost struct {
	MirrorBytes int64 `json:"mirror_bytes"`
	// JournalBytes is the size of all changes after CountedSince. The first load adds nothing to the journal.
	JournalBytes       int64  `json:"journal_bytes"`
	JournalBytesPerDay *int64 `json:"journal_bytes_per_day"` // nil if less than a day was counted
	LoadSeconds        int64  `json:"first_load_seconds"`
}

// EstimateCost estimates the cost of a deployment.
func EstimateCost(ctx context.Context, req SizingRequest) *Estimate {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	e := &estimator{SizingRequest: req, tables: map[uint32]*table{}}
	result, err := e.run(ctx)
	if err != nil {
		return &Estimate{Error: err.Error()}
	}
	return result
}

// estimator is the state of EstimateCost.
type estimator struct {
	SizingRequest
	tables map[uint32]*table
	bySize []*table // the largest first
}

func (e *estimator) run(ctx context.Context) (_ *Estimate, err error) {
	result := &Estimate{}
	if result.CountedSince, err = e.readCatalog(ctx); err != nil {
		return nil, fmt.Errorf("read the sizes of tables: %w", err)
	}
	if err := e.sampleLargest(ctx); err != nil {
		return nil, err
	}
	building := 0.0
	for _, v := range e.Views {
		view, seconds := e.view(ctx, v, timeout/3/time.Duration(len(e.Views)))
		result.Views, building = append(result.Views, view), building+seconds
	}
	for _, t := range e.bySize {
		result.Rows, result.SourceBytes = result.Rows+int64(math.Round(t.rows())), result.SourceBytes+int64(t.Bytes)
	}
	days := time.Since(result.CountedSince).Hours() / 24
	if result.Used, err = e.cost(e.IsUsed, days, building); err == nil && !e.OnlyUsed {
		result.All, err = e.cost(func(*row.Schema, string) bool { return true }, days, building)
	}
	return result, err
}
