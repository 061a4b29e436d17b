package sink

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Stale names the tenants whose documents the watermark does not cover: they are paused, their tables are being loaded,
// or they are being compared with the sink. A view without tenants counts as the tenant "", and its watermark does not
// move while it is stale. The lists are sorted, and must not be changed.
type Stale struct {
	Branches []string `json:"branches"`
	// Foreign has the tenants that may still have documents of another root table. Access rules must not grant these.
	Foreign []string `json:"foreign"`
	// Since has, by tenant, when the watermark last covered it.
	Since map[string]time.Time `json:"since"`
	// Paused has the reasons of the last PauseBranches. A checkpoint does not store them.
	Paused map[string]string `json:"-"`
	// PausedSince is when the tenants of Paused were paused.
	PausedSince time.Time `json:"-"`
}

// Has reports whether a tenant is stale. s may be nil.
func (s *Stale) Has(tenant string) bool { return s != nil && slices.Contains(s.Branches, tenant) }

// Earliest returns the earliest time since which one of some tenants is stale, or the zero time if none is.
func (s Stale) Earliest(includes func(tenant string) bool) (since time.Time) {
	for _, name := range s.Branches {
		if own := cmp.Or(s.Since[name], s.PausedSince); includes(name) && (since.IsZero() || own.Before(since)) {
			since = own
		}
	}
	return since
}

// Warnings returns a sentence for each paused tenant, and one for the other stale ones.
func (s Stale) Warnings() (warnings []string) {
	const shown = 5
	var others []string
	for _, name := range s.Branches {
		if why, ok := s.Paused[name]; ok {
			warnings = append(warnings, fmt.Sprintf("tenant %s is paused: %s", name, why))
		} else {
			others = append(others, name)
		}
	}
	if len(others) == 0 {
		return warnings
	}
	if len(others) > shown {
		others = append(others[:shown], fmt.Sprintf("%d more", len(others)-shown))
	}
	of := cmp.Or(strings.Join(others, ", "), "the view")
	return append(warnings, "reads with a token wait until the documents of "+of+" are compared with their tables")
}
