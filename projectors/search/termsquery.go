package search

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/typed"
)

// wordsClause returns the clause that finds and scores the words of a view with a text section.
func (p *plan) wordsClause() object {
	boolean := object{"filter": matchClause(p.Words.Match.Shallow(), p.Scope.Marks())}
	if p.scored() && !p.Query.NoHits || p.Query.Step() == typed.AnyWord {
		boolean["should"] = p.scoreClauses()
	}
	return object{"bool": boolean}
}

// hasText reports whether the query has q or a typed text.
func (p *plan) hasText() bool { return strings.TrimSpace(p.Query.Text) != "" || p.Query.Typed != nil }

// matchClause translates a node for the tokens that begin with one of the marks; see match.Scope.Marks.
func matchClause(n *match.Node, marks []string) object {
	switch {
	case n == nil:
		return object{"match_none": object{}}
	case n.Kind == match.All:
		return object{"match_all": object{}}
	case n.Kind == match.Part:
		return partClause(n, marks)
	case n.Kind <= match.Similar:
		return leafClause(n, marks, 0)
	}
	operands := make([]object, len(n.Operands))
	for i, operand := range n.Operands {
		operands[i] = matchClause(operand, marks)
	}
	occur := map[match.Kind]string{match.Not: "must_not", match.And: "filter", match.Or: "should"}[n.Kind]
	return object{"bool": object{occur: operands}}
}

// partClause translates a part of a word. Only single fields have its tokens.
func partClause(n *match.Node, marks []string) object {
	clauses := []object{{"match_none": object{}}}
	for _, mark := range match.MarksOf(n.Fields) {
		if marks[0] == "" || slices.Contains(marks, mark) {
			clauses = append(clauses, spellingClause(n, perFieldField, mark+n.Mark(), 0))
		}
	}
	return object{"bool": object{"should": clauses}}
}

// leafClause translates a leaf. right is how many letters at the beginning of a similar word must be right.
func leafClause(n *match.Node, marks []string, right int) object {
	ofTerms, ofSpellings := perFieldField, perFieldField
	if marks[0] == "" {
		ofTerms, ofSpellings = termsField, spellingsField
	}
	if n.Kind == match.Token || n.Kind == match.Terms && len(n.Words) == 1 {
		tokens := make([]string, len(marks))
		for i, mark := range marks {
			tokens[i] = mark + n.Words[0]
		}
		if len(tokens) == 1 { // a term query can skip documents
			return object{"term": object{ofTerms: tokens[0]}}
		}
		return object{"terms": object{ofTerms: tokens}}
	}
	clauses := make([]object, len(marks))
	for i, mark := range marks {
		if n.Kind == match.Terms {
			clauses[i] = object{"match_phrase": object{ofTerms: object{"query": mark + strings.Join(n.Words, " "+mark), "slop": n.Distance}}}
		} else {
			clauses[i] = spellingClause(n, ofSpellings, mark+n.Mark(), right)
		}
	}
	if len(clauses) == 1 {
		return clauses[0]
	}
	return object{"bool": object{"should": clauses}}
}

// spellingClause translates a prefix or a similar word. With constant_score, all similar words count, and not only the
// most frequent ones.
func spellingClause(n *match.Node, field, mark string, right int) object {
	if n.Kind != match.Similar {
		return object{"prefix": object{field: mark + n.Words[0]}}
	}
	return object{"fuzzy": object{field: object{
		"value": mark + n.Words[0], "fuzziness": n.Distance, "prefix_length": utf8.RuneCountInString(mark) + right, "rewrite": "constant_score",
	}}}
}

// listClause selects the documents of Query.List, and gives them its scores.
func listClause(list []query.Ranked) object {
	clauses := []object{{"match_none": object{}}}
	for _, entry := range list {
		clauses = append(clauses, constantScore(object{"ids": object{"values": []string{entry.ID}}}, entry.Score))
	}
	return object{"bool": object{"should": clauses}}
}
