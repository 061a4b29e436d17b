package contracts

import (
	"encoding/json"
	"fmt"
	"slices"
)

// Cast is a mapping between two versions of a type, in Go. Func must not keep or change data, must always give the same
// result for the same data, and may be called concurrently.
type Cast struct {
	Type     string
	From, To int
	Func     func(data json.RawMessage) (json.RawMessage, error)
}

// edge is a pair of versions.
type edge struct{ from, to int }

// step is one cast of a chain.
type step struct {
	edge
	cast func(data json.RawMessage) (json.RawMessage, error) // nil: the data is not changed
	file string                                              // where it is declared
	line int
}

// Cast converts data of version from to version to, with the fewest casts. The error wraps ErrUnknown or ErrCast. Cast
// does not check the result against the schema; see Check, which tries the chains, and Validate.
func (t *Type) Cast(data json.RawMessage, from, to int) (json.RawMessage, error) {
	for _, number := range []int{from, to} {
		if _, err := t.Version(number); err != nil {
			return nil, err
		}
	}
	for _, s := range t.chains[edge{from, to}] {
		if s.cast == nil {
			continue
		}
		next, err := s.cast(data)
		if err != nil {
			return nil, fmt.Errorf("%w: %s from version %d to %d: %w", ErrCast, t.Name, s.from, s.to, err)
		}
		data = next
	}
	return data, nil
}

// connect finds the shortest chain of casts between any two versions, through the versions between them. Neighbours
// without a cast are connected without changing the data, so there always is a chain. Of equally short chains, it takes
// the one that ends in the largest step.
func (t *Type) connect() {
	t.chains = map[edge][]*step{}
	for distance := 1; distance < len(t.Versions); distance++ {
		for first := 1; first+distance <= len(t.Versions); first++ {
			t.chain(first, first+distance, 1)
			t.chain(first+distance, first, -1)
		}
	}
}

// chain finds the chain between two versions when those between nearer ones are known.
func (t *Type) chain(from, to, direction int) {
	var best []*step
	for at := from; at != to; at += direction {
		last := t.casts[edge{at, to}]
		if last == nil && at+direction == to {
			last = &step{edge: edge{at, to}}
		}
		before := t.chains[edge{from, at}]
		if last != nil && (best == nil || len(before)+1 < len(best)) {
			best = append(slices.Clip(before), last)
		}
	}
	t.chains[edge{from, to}] = best
}
