package search

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/lanternist/lanternist/projectors/sink"
)

// A request without an answer may still arrive, after its document was deleted and a restarted shard has forgotten that.
// So the bulk requests of a term use an alias of their own, which is replaced after each such request. Its name is that of
// the writers' alias with zeros before the term, so every Fence of a higher term removes it, too.

// bulkAliases is how many such names a term uses in turn.
const bulkAliases = 32

// bulkAlias is the alias of a session's bulk requests. It is safe for concurrent use.
type bulkAlias struct {
	mu               sync.Mutex
	wanted, existing int // counts of aliases so far; 0 is none
}

func (g *Generation) bulkAliasName(n int) string {
	return fmt.Sprintf("%s%s%d", writerAlias(g.names.index, 0), strings.Repeat("0", 1+n%bulkAliases), g.Term)
}

// currentBulkAlias returns the alias for a request, and its count. It creates the alias if necessary.
func (g *Generation) currentBulkAlias(ctx context.Context) (name string, n int, err error) {
	if g.Term == 0 {
		return g.names.writer, 0, nil
	}
	a := &g.Writes.alias
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.wanted = max(a.wanted, 1); a.existing != a.wanted {
		index := g.names.index
		actions := append(g.store.keepTerm(g.Term), removeAlias(index, g.bulkAliasName(a.existing), false), addAlias(index, g.bulkAliasName(a.wanted), true))
		if err := g.store.client.updateAliases(ctx, actions...); isAbsent(err) {
			return "", 0, fmt.Errorf("%w: %w", sink.ErrLost, err)
		} else if err != nil {
			return "", 0, classify(err)
		}
		a.existing = a.wanted
	}
	return g.bulkAliasName(a.existing), a.existing, nil
}

// errAliasReplaced is transient.
var errAliasReplaced = errors.New("the request was under way while its alias was replaced")

// settle is called when a request through the n-th alias has ended with err. stray reports that a copy of the request may
// still be under way. It returns the error for the caller.
func (a *bulkAlias) settle(n int, stray bool, err error) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if isAbsent(err) && n != a.wanted {
		return errAliasReplaced
	}
	if stray && n != 0 && n == a.wanted {
		a.wanted++
	}
	return err
}
