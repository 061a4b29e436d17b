package search

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
)

// maxClauses finds the number of clauses that a query may have, in the reason of its refusal.
var maxClauses = regexp.MustCompile(`maxClauseCount is set to (\d+)`)

var tooManyBuckets = regexp.MustCompile(`too many buckets|\[request\] Data too large`)

// tooManyClauses replaces Elasticsearch's refusal of a query with many words in a view with many fields by an error
// that has the allowed number of words. A server with little memory allows less than query.ClausesMax.
func (s *Store) tooManyClauses(err error) error {
	status, ok := errors.AsType[*statusError](err)
	if !ok {
		return err
	}
	limit := maxClauses.FindStringSubmatch(status.reason + " " + status.root)
	if limit == nil {
		return err
	}
	clauses, parseErr := strconv.Atoi(limit[1])
	fields := len(s.fields.Words())
	if parseErr != nil || fields == 0 || s.fields.Text != nil {
		return err
	}
	return fmt.Errorf("%w: q has too many words: Elasticsearch looks for at most %d in the %d fields of this view that have words", ErrBadQuery, max(1, clauses/fields), fields)
}

// hasTooManyBuckets reports whether the engine has refused a search for the number or the memory of its buckets.
func hasTooManyBuckets(err error) bool {
	status, ok := errors.AsType[*statusError](err)
	return ok && tooManyBuckets.MatchString(status.reason+" "+status.root)
}
