package query

import (
	"fmt"
	"strings"

	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/words"
)

// Limits of q. They are the same on every engine, and keep a query from exhausting the stack, the heap or the
// processors of an Elasticsearch node.
const (
	TextBytesMax = 4 << 10
	WordsMax     = 128
	ClausesMax   = 8192 // words times fields: Elasticsearch looks for each word in every field
	// OperatorsMax limits the characters ( | and +. Each can add levels to the query, and Elasticsearch exits if a
	// query overflows its stack.
	OperatorsMax = 128
	// Elasticsearch builds an automaton for each prefix and each term with ~, in every field.
	PrefixBytesMax = 1000
	FuzzyTermsMax  = 16
	FuzzyBytesMax  = 128 // of all these terms; fewer in many fields, as with words
)

// planText reads q, and returns the limits that it exceeds.
func (c *Catalog) planText(text string) (tree *match.Syntax, problems []string) {
	if len(text) > TextBytesMax {
		return nil, []string{fmt.Sprintf("q has %d bytes, at most %d are read", len(text), TextBytesMax)}
	}
	if strings.TrimSpace(text) == "" {
		return nil, nil
	}
	add := func(format string, args ...any) { problems = append(problems, fmt.Sprintf(format, args...)) }
	if n := strings.Count(text, "(") + strings.Count(text, "|") + strings.Count(text, "+"); n > OperatorsMax {
		add("q has %d of the characters ( | and +, at most %d are allowed", n, OperatorsMax)
	}
	tree = match.ParseSyntax(text)
	size, fields := measure(tree), len(c.Words())
	if c.Text != nil {
		fields = 1 // all have their terms in one
	}
	perField := max(1, ClausesMax/max(1, fields))
	if c.partial {
		perField = max(1, perField/2) // Elasticsearch gets each word twice: to match and to score
		// Elasticsearch chooses similar words among those of all documents, so hidden ones would change the result.
		if leaf := FirstInexact(tree); leaf != nil {
			add(`q: a caller with claims cannot search for words that are similar to or near %.64q: remove the ~, or write \~ for the character itself`, leaf.Text)
			size.fuzzyTerms, size.fuzzyBytes = 0, 0
		}
	}
	if most := min(WordsMax, perField); size.words > most {
		add("q has %d words, at most %d are looked for in the %d fields of this view that have words", size.words, most, fields)
	}
	if size.prefixBytes > PrefixBytesMax {
		add("q has a prefix of %d bytes, at most %d are allowed", size.prefixBytes, PrefixBytesMax)
	}
	if size.fuzzyTerms > FuzzyTermsMax {
		add("q has %d words with ~, at most %d are allowed", size.fuzzyTerms, FuzzyTermsMax)
	}
	if most := min(FuzzyBytesMax, perField); size.fuzzyBytes > most {
		add("the words with ~ in q have %d bytes, at most %d are allowed", size.fuzzyBytes, most)
	}
	if fields == 0 {
		add("the view has no text to search in")
	}
	return tree, problems
}

// FirstInexact returns the first leaf with a ~, or nil.
func FirstInexact(tree *match.Syntax) *match.Syntax {
	for leaf := range tree.Leaves() {
		if leaf.Distance > 0 {
			return leaf
		}
	}
	return nil
}

// HasFuzzyTerms reports whether q has a word with ~.
func (p *Plan) HasFuzzyTerms() bool { return measure(p.Text).fuzzyTerms > 0 }

// textSize has the measures of a query that are limited.
type textSize struct {
	words       int // a term without a word counts as one
	prefixBytes int // of the longest prefix
	fuzzyTerms  int
	fuzzyBytes  int // of all fuzzy terms
}

func measure(tree *match.Syntax) (size textSize) {
	for leaf := range tree.Leaves() {
		size.words += max(1, words.Count(leaf.Text))
		switch {
		case leaf.Kind == match.SyntaxPrefix:
			size.prefixBytes = max(size.prefixBytes, len(leaf.Text))
		case leaf.Kind == match.SyntaxTerm && leaf.Distance > 0:
			size.fuzzyTerms++
			size.fuzzyBytes += len(leaf.Text)
		}
	}
	return size
}
