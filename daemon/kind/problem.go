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
