package postgres

import (
	"context"
	"math"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/words"
)

// frequencies holds counts from a dictionary. They may be outdated, so they choose a plan and never decide a match.
type frequencies map[string]int64

// frequenciesOf returns the numbers of documents and words, and the entries for a node and some further terms.
func (c *Client) frequenciesOf(ctx context.Context, r *record, n *match.Node, terms ...string) (frequencies, error) {
	entries := append([]string{entryDocuments, entryLength}, terms...)
	var prefixes []string
	for leaf := range n.Leaves() {
		switch {
		case leaf.Kind == match.Terms:
			entries = append(entries, leaf.Words[0])
		case leaf.Kind == match.Prefix && len(leaf.Words[0]) > 1: // one letter has too many entries to add them up
			prefixes = append(prefixes, storable(words.SpellingMark+leaf.Words[0]))
		}
	}
	return c.lookUp(ctx, r, entries, prefixes...)
}

// hasSpellings reports whether the dictionary has all spellings that begin with a prefix.
func hasSpellings(prefix string) bool {
	return len(prefix) > 2 && !strings.ContainsAny(prefix, "0123456789")
}

func (f frequencies) documents() float64 { return float64(f[entryDocuments]) }

// mostMatches returns about how many documents can match a node of a typed text.
func (f frequencies) mostMatches(n *match.Node) float64 {
	switch {
	case n == nil, n.Kind == match.Part: // the dictionary has no parts
		return 0
	case n.Kind == match.Terms:
		return float64(f[n.Words[0]])
	case n.Kind == match.Prefix && hasSpellings(n.Words[0]):
		return min(f.documents(), f.expanded(n))
	}
	least, sum := f.documents(), 0.0
	for _, operand := range n.Operands {
		one := f.mostMatches(operand)
		least, sum = min(least, one), sum+one
	}
	if n.Kind == match.Or {
		return min(f.documents(), sum)
	}
	return least
}

// expanded estimates the number of index entries that the prefixes of a node match. A GIN index reads every entry of a
// prefix, while it can skip entries of a term.
func (f frequencies) expanded(n *match.Node) (entries float64) {
	for leaf := range n.Leaves() {
		if leaf.Kind == match.Prefix {
			entries += float64(f[words.SpellingMark+leaf.Words[0]+prefixSum])
		}
	}
	return entries
}

// These are the costs of reading a row, in index entries: in a scan of the table, and after the index has found it.
const (
	entriesPerRow      = 2
	entriesPerFoundRow = 5
)

// forIndex returns n without its frequent prefixes, if checking them in the matching rows is faster than using the
// index. It returns nil if it removes no prefix.
func (f frequencies) forIndex(n *match.Node) *match.Node {
	if n == nil || n.Kind != match.And {
		return nil
	}
	rows := f.mostMatches(n)
	kept := slices.DeleteFunc(slices.Clone(n.Operands), func(operand *match.Node) bool {
		return f.mostMatches(operand) > rows && f.expanded(operand) > rows*entriesPerFoundRow
	})
	if len(kept) == len(n.Operands) {
		return nil
	}
	return match.Join(match.And, kept...)
}

// rowsToFind estimates how many rows a scan must read to find the wanted number of matches. It returns 0 if the index is
// faster, although the index collects all matches.
func (f frequencies) rowsToFind(n *match.Node, wanted int64) int64 {
	most := f.mostMatches(n)
	if rows := math.Ceil(2 * float64(wanted) * f.documents() / max(1, most)); rows*entriesPerRow < most {
		return int64(rows)
	}
	return 0
}
