package postgres

import (
	"cmp"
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
		switch leaf.Kind {
		case match.Terms:
			entries = append(entries, leaf.Words[0])
		case match.Prefix:
			token, whole := words.PrefixToken(words.SpellingMark + leaf.Words[0])
			entries = append(entries, token)
			if len(leaf.Words[0]) > 1 && (!whole || r.Format < prefixesFormat) { // one letter has too many entries to add them up
				prefixes = append(prefixes, storable(words.SpellingMark+leaf.Words[0]))
			}
		}
	}
	return c.lookUp(ctx, r, entries, prefixes...)
}

// loadFrequencies sets q.frequencies for the text and some further terms, unless they are set.
func (q *request) loadFrequencies(ctx context.Context, c *Client, r *record, terms ...string) (err error) {
	if q.text != nil && q.frequencies == nil {
		q.frequencies, err = c.frequenciesOf(ctx, r, q.text.match, terms...)
	}
	return err
}

// choosePlan decides how the matches of a typed text are read, if a score or a summary needs them all. It sets
// q.indexed and q.sample.
func (q *request) choosePlan(ctx context.Context, c *Client, r *record) error {
	if q.query.Typed == nil || q.query.List != nil || !q.scored() && !q.query.HasSummaries() {
		return nil
	}
	if err := q.loadFrequencies(ctx, c, r); err != nil {
		return err
	}
	q.indexed = q.frequencies.forIndex(q.text, q.frequencies.documents())
	return q.takeSample(ctx, c, r)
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
	case n.Kind == match.Prefix:
		if token, _ := words.PrefixToken(words.SpellingMark + n.Words[0]); f[token] > 0 {
			return float64(f[token])
		}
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

// likelyMatches is mostMatches, but expects that fewer documents have two words than the rarer one. Words that are typed
// together are not independent, so the second counts with the square root of its share.
func (f frequencies) likelyMatches(n *match.Node) float64 {
	if n == nil || n.Kind != match.And {
		return f.mostMatches(n)
	}
	var counts []float64
	for _, operand := range n.Operands {
		counts = append(counts, f.mostMatches(operand))
	}
	slices.Sort(counts)
	return counts[0] * math.Sqrt(counts[1]/max(1, f.documents()))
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

// forIndex returns a wider condition than that of a text, if checking its frequent prefixes in the rows is faster than
// expanding them in the index. Otherwise it returns nil. most is how many rows the index can find without the text.
func (f frequencies) forIndex(text *textQuery, most float64) *match.Node {
	operands := []*match.Node{text.match}
	if text.match == nil {
		return nil
	} else if text.match.Kind == match.And {
		operands = text.match.Operands
	}
	var kept []*match.Node
	for i, operand := range operands {
		rows := most
		for _, other := range slices.Concat(operands[:i], operands[i+1:]) {
			rows = min(rows, f.mostMatches(other))
		}
		wider := operand
		if text.scope.IsWhole() {
			wider = f.widened(operand, rows)
		}
		if f.mostMatches(operand) <= rows || f.expanded(wider) <= rows*entriesPerFoundRow {
			kept = append(kept, wider)
		}
	}
	if slices.Equal(kept, operands) {
		return nil
	}
	return cmp.Or(match.Join(match.And, kept...), &match.Node{Kind: match.All})
}

// widened shortens each prefix of n to its stored first letters, unless the index would then find many more rows. rows
// is how many rows the other conditions select. widened returns n itself if it shortens no prefix.
func (f frequencies) widened(n *match.Node, rows float64) *match.Node {
	switch n.Kind {
	case match.And, match.Or:
		operands := make([]*match.Node, len(n.Operands))
		for i, operand := range n.Operands {
			operands[i] = f.widened(operand, rows)
		}
		if !slices.Equal(operands, n.Operands) {
			return match.Join(n.Kind, operands...)
		}
	case match.Prefix, match.TokenPrefix:
		word, first := strings.CutPrefix(n.Words[0], words.FirstToken(""))
		token, whole := words.PrefixToken(words.SpellingMark + word)
		having, entries := float64(f[token]), float64(f[words.SpellingMark+word+prefixSum])
		if !whole && having > 0 && (first || n.Kind == match.Prefix) && entries > (having-entries)*rows/f.documents()*entriesPerFoundRow {
			stored, _ := words.PrefixToken(n.Mark() + n.Words[0])
			return &match.Node{Kind: n.Kind, Words: []string{stored[len(words.PrefixMark+n.Mark()):]}}
		}
	}
	return n
}

// rowsToFind returns how many rows a scan may read to find the wanted number of matches. It allows for an estimate that
// counts a word both as a term and as a prefix. It returns 0 if the index is faster, although that collects all matches.
func (f frequencies) rowsToFind(n *match.Node, wanted int64) int64 {
	most := f.mostMatches(n)
	expected, indexed := float64(wanted)*f.documents()/max(1, most), most/entriesPerRow
	if 2*expected >= indexed {
		return 0
	}
	return int64(math.Ceil(min(8*expected, indexed)))
}
