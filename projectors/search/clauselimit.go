package search

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/views/query"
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
	return fmt.Errorf("%w: q has too many words: Elasticsearch looks for at most %d in the %d fields of this view that have words", query.ErrBadQuery, max(1, clauses/fields), fields)
}

// refusedGroups returns the reader's error if the engine has refused groups for their number, their memory or their time
// zone, and otherwise nil.
func refusedGroups(err error) error {
	status, ok := errors.AsType[*statusError](err)
	switch {
	case !ok:
	case tooManyBuckets.MatchString(status.reason + " " + status.root):
		return query.ErrTooManyGroups
	case strings.Contains(status.reason+" "+status.root, "Unknown time-zone ID"):
		return fmt.Errorf("%w: group_by: the search engine does not know this time zone; name an older one with the same rules", query.ErrBadQuery)
	}
	return nil
}
