package kind

import (
	"errors"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
)

// Problem is something to correct before the daemon can run.
type Problem struct {
	Where string `json:"where"` // configuration, views, source, event store, elasticsearch, redis
	What  string `json:"what"`
	Fix   string `json:"fix,omitempty"`
	// Warning means that the daemon can run nevertheless.
	Warning bool `json:"warning,omitempty"`

	Code string `json:"-"` // of the source or of identity, for internal use
	// Shared and Own are What in two parts, for a note that many views can have. Check prints Shared only once.
	Shared, Own string `json:"-"`
}

// ProblemsOf returns a Problem for each error.
func ProblemsOf[E error](where string, errs []E) (problems []Problem) {
	for _, err := range errs {
		problems = append(problems, Problem{Where: where, What: err.Error()})
	}
	return problems
}

// WarningsOf returns a warning for each error.
func WarningsOf[E error](where string, errs []E) (warnings []Problem) {
	for _, err := range errs {
		warnings = append(warnings, Problem{Where: where, What: err.Error(), Warning: true})
	}
	return warnings
}

// CheckTimeout limits the check of each service.
const CheckTimeout = 20 * time.Second

// Flatten returns the single errors of joined ones.
func Flatten(err error) []error {
	if err == nil {
		return nil
	}
	if problems, ok := errors.AsType[config.Problems](err); ok {
		all := make([]error, len(problems))
		for i, p := range problems {
			all[i] = p
		}
		return all
	}
	var several interface{ Unwrap() []error }
	if errors.As(err, &several) {
		var all []error
		for _, one := range several.Unwrap() {
			all = append(all, Flatten(one)...)
		}
		return all
	}
	return []error{err}
}
