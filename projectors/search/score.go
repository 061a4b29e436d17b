package search

import (
	"math"

	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/words"
)

func constantScore(clause object, score float64) object {
	return object{"constant_score": object{"filter": clause, "boost": score}}
}

func bestOf(clauses []object) object {
	if len(clauses) == 1 {
		return clauses[0]
	}
	return object{"dis_max": object{"queries": clauses}}
}

// scoreClauses returns the clauses whose scores add up to the one that match.Score describes.
func (p *plan) scoreClauses() []object {
	score := p.Score()
	words := append(choiceClauses(score.Choices), p.termClauses(score)...)
	if len(score.Names) == 0 {
		return words
	}
	clauses := []object{{"bool": object{"should": words}}}
	for _, name := range score.Names {
		clauses = append(clauses, object{"bool": object{"must": bonusClause(name.Bonus), "should": choiceClauses(name.Choices)}})
	}
	return []object{bestOf(clauses)}
}

// termClauses returns the clauses of BM25.
func (p *plan) termClauses(score *match.Score) (clauses []object) {
	for _, term := range score.Terms {
		add := func(share float64, conditions ...object) {
			clause := object{"term": object{termsField: object{"value": term, "boost": share * score.Shares[term]}}}
			if !p.Scope.IsWhole() {
				conditions = append(conditions, matchClause(match.Term(term), p.Scope.Marks()))
			}
			if len(conditions) > 0 {
				clause = object{"bool": object{"filter": conditions, "must": clause}}
			}
			clauses = append(clauses, clause)
		}
		add(1)
		if spelling, ok := score.Spellings[term]; ok {
			add(match.SpellingShare, object{"term": object{spellingsField: words.SpellingMark + spelling}})
		}
	}
	return clauses
}

func bonusClause(b match.Bonus) object {
	return constantScore(matchClause(b.If, match.MarksOf(b.Fields)), b.Points)
}

func choiceClauses(choices []match.Choice) []object {
	clauses := []object{}
	for _, choice := range choices {
		bonuses := make([]object, len(choice))
		for i, b := range choice {
			bonuses[i] = bonusClause(b)
		}
		clauses = append(clauses, bestOf(bonuses))
	}
	return clauses
}

// boosted multiplies the scores of a clause by the factor of the boost. Without a text, the factor is the score.
func (p *plan) boosted(clause object) object {
	if p.Boost == nil {
		return clause
	}
	mode := "multiply"
	if !p.hasText() {
		mode = "replace"
	}
	positive := object{
		"filter":             rangeClause(p.Boost, "gt", "0"),
		"field_value_factor": object{"field": p.Boost.Exact, "modifier": "ln2p", "missing": 0},
	}
	return object{"function_score": object{
		"query": clause, "functions": []object{positive, {"weight": math.Ln2}}, "score_mode": "first", "boost_mode": mode,
	}}
}
