package verify

import (
	"cmp"
	"errors"
	"fmt"
)

// Against is where the expected documents come from.
type Against string

// What documents are compared with.
const (
	AgainstMirror Against = "mirror"
	AgainstSource Against = "source"
	AgainstQuery  Against = "query" // only in the Result of RunQuery
)

// Options say what is compared. Zero fields have their defaults.
type Options struct {
	// Against is the mirror or the source. Default the mirror.
	Against Against
	// Sample is how many rows of the root table, chosen at random, are compared. Default 0: all rows, and the documents
	// in the sinks that have no row.
	Sample int
	// Seed chooses the sample. Default 0: at random; Result.Seed names it.
	Seed uint64
	// Repair writes wrong documents again, or deletes them.
	Repair bool
	// Rate bounds how many documents are looked at per second, in each sink. Default 0: as many as live changes allow.
	Rate int
}

func (o Options) withDefaults() (Options, error) {
	o.Against = cmp.Or(o.Against, AgainstMirror)
	var errs []error
	if o.Against != AgainstMirror && o.Against != AgainstSource {
		errs = append(errs, fmt.Errorf("against is %q, not mirror or source", o.Against))
	}
	if o.Sample < 0 || o.Sample > sampleMax {
		errs = append(errs, fmt.Errorf("sample is %d, not 0 to %d", o.Sample, sampleMax))
	}
	if o.Rate < 0 {
		errs = append(errs, fmt.Errorf("rate is negative: %d", o.Rate))
	}
	return o, errors.Join(errs...)
}

// Bounds.
const (
	sampleMax   = 1_000_000
	suspectsMax = 100_000 // documents that are compared again, per sink
	workers     = 64      // documents that are compared at once
	refreshSize = 500     // documents repaired at once
	shownMax    = 20      // differences that a result shows, per sink
)
