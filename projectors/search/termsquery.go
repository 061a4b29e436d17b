package search

import (
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/lanternist/lanternist/internal/text/match"
	"github.com/lanternist/lanternist/internal/text/terms"
	"github.com/lanternist/lanternist/internal/text/typed"
)

// wordsClause returns the clause that finds and scores the words of a view with a text section.
func (p *plan) wordsClause() object {
	boolean := object{"filter": matchClause(p.Words.Match, p.Scope.Marks())}
	if p.scored() && !p.Query.NoHits || p.Query.Step() == typed.AnyWord {
		boolean["should"] = p.scoreClauses()
	}
	return object{"bool": boolean}
}

func constantScore(clause object, score float64) object {
	return object{"constant_score": object{"filter": clause, "boost": score}}
}

// scoreClauses returns the clauses whose scores add up to the one that package match describes.
func (p *plan) scoreClauses() []object {
	clauses := []object{}
	if p.Scope.Private {
		for _, part := range p.Words.Parts {
			var levels []object
			for _, level := range p.Scope.Levels() {
				levels = append(levels, constantScore(matchClause(part, level.Marks), float64(level.Weight)))
			}
			clauses = append(clauses, object{"dis_max": object{"queries": levels}})
		}
		for _, spelling := range slices.Sorted(maps.Values(p.Words.Spellings)) {
			clauses = append(clauses, constantScore(object{"terms": object{perFieldField: p.Scope.SpelledInFields(spelling)}}, match.SpellingShare))
		}
		return clauses
	}
	shares := p.Words.Shares()
	for _, term := range p.Words.Terms() {
		scoring := func(share float64) object {
			return object{"term": object{termsField: object{"value": term, "boost": share * shares[term]}}}
		}
		clauses = append(clauses, scoring(1))
		if spelling, ok := p.Words.Spellings[term]; ok {
			clauses = append(clauses, object{"bool": object{
				"filter": object{"term": object{spellingsField: terms.SpellingMark + spelling}},
				"must":   scoring(match.SpellingShare),
			}})
		}
	}
	for _, leaf := range p.Words.Inexact() {
		clauses = append(clauses, constantScore(spellingClause(leaf, spellingsField, terms.SpellingMark, 0), match.InexactScore))
		if p.Scope.Settings.IsWeighted(0) {
			clauses = append(clauses, constantScore(spellingClause(leaf, spellingsField, terms.WeightMark, 0), match.WeightedScore))
		}
	}
	return clauses
}

// matchClause translates a node for the tokens that begin with one of the marks; see match.Scope.Marks.
func matchClause(n *match.Node, marks []string) object {
	switch {
	case n == nil:
		return object{"match_none": object{}}
	case n.Kind == match.All:
		return object{"match_all": object{}}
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

// leafClause translates a leaf. right is how many letters at the beginning of a similar word must be right.
func leafClause(n *match.Node, marks []string, right int) object {
	ofTerms, ofSpellings := perFieldField, perFieldField
	if marks[0] == "" {
		ofTerms, ofSpellings = termsField, spellingsField
	}
	if n.Kind == match.Terms && len(n.Words) == 1 {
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
			clauses[i] = spellingClause(n, ofSpellings, mark+terms.SpellingMark, right)
		}
	}
	return object{"bool": object{"should": clauses}}
}

// spellingClause translates a prefix or a similar word. With constant_score, all similar words count, and not only the
// most frequent ones.
func spellingClause(n *match.Node, field, mark string, right int) object {
	if n.Kind == match.Prefix {
		return object{"prefix": object{field: mark + n.Words[0]}}
	}
	return object{"fuzzy": object{field: object{
		"value": mark + n.Words[0], "fuzziness": n.Distance, "prefix_length": utf8.RuneCountInString(mark) + right, "rewrite": "constant_score",
	}}}
}

// listClause selects the documents of Query.List, and gives them its scores.
func listClause(list []Ranked) object {
	clauses := []object{{"match_none": object{}}}
	for _, entry := range list {
		clauses = append(clauses, constantScore(object{"ids": object{"values": []string{entry.ID}}}, entry.Score))
	}
	return object{"bool": object{"should": clauses}}
}
