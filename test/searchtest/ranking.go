package searchtest

import (
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
)

// vocabulary has words that are their own stems, the frequent ones first.
var vocabulary = strings.Fields("red lamp desk oak blue chair stool lantern carpet shelf curtain mirror pillow blanket cupboard")

func sentence(random *rand.Rand, least, most int) string {
	list := make([]string, least+random.IntN(most-least+1))
	for i := range list {
		list[i] = vocabulary[random.IntN(1+random.IntN(len(vocabulary)))]
	}
	return strings.Join(list, " ")
}

// bm25 returns the score of each document that contains at least needed words of the query.
func bm25(all []product, query []string, needed int) map[string]float64 {
	bags, having, sum := make([][]string, len(all)), map[string]float64{}, 0.0
	for i, p := range all {
		bags[i] = strings.Fields(strings.Repeat(p.Name+" ", 3) + p.Description)
		sum += float64(len(bags[i]))
		for _, word := range slices.Compact(sorted(bags[i])) {
			having[word]++
		}
	}
	n, scores := float64(len(all)), map[string]float64{}
	for i, bag := range bags {
		score, found := 0.0, 0
		for _, word := range query {
			if times := float64(len(bag) - len(slices.DeleteFunc(slices.Clone(bag), func(w string) bool { return w == word }))); times > 0 {
				score += math.Log(1+(n-having[word]+0.5)/(having[word]+0.5)) * times / (times + 1.2*(0.25+0.75*float64(len(bag))*n/sum))
				found++
			}
		}
		if found >= needed {
			scores[strconv.Itoa(all[i].ID)] = score
		}
	}
	return scores
}

// ranking compares matches, scores and pages with a model. The texts are short, because Lucene rounds the length of others.
func ranking(t *testing.T, open Open) {
	random := seeded(t)
	all := make([]product, 90)
	for i := range all {
		all[i] = product{ID: i, Name: sentence(random, 1, 3), Description: sentence(random, 0, 10), Price: price(strconv.Itoa(random.IntN(5)))}
	}
	s := newShop(t, open, textSection, all)
	for round := range 12 {
		asked := slices.Compact(sorted(strings.Fields(sentence(random, 1, 4) + oneOf(random, "", "", " zzz"))))
		want, matched := bm25(all, asked, len(asked)), searchbox.All
		known := len(slices.DeleteFunc(slices.Clone(asked), func(word string) bool { return len(bm25(all, []string{word}, 1)) == 0 }))
		for _, needed := range []int{known, known - 1, 1} {
			if len(want) == 0 {
				want, matched = bm25(all, asked, max(1, needed)), searchbox.Some
			}
		}
		r := text(strings.Join(asked, " "))
		answer := s.find(t, r)
		if len(want) > 0 {
			wantSame(t, r.Typed.Text, []any{answer.Matched, answer.Total, len(answer.Hits)}, []any{matched, len(want), len(want)})
			wantScores(t, r.Typed.Text, afterNames(t, all, asked, answer), want)
		}
		if r.Size = 25; round%2 == 0 {
			r.Sort = []query.Sort{{Field: "price", Descending: round%4 == 0}, {Field: "_score"}}
			answer = s.find(t, searchbox.Request{Typed: r.Typed, Sort: r.Sort, Size: 200})
		}
		wantSame(t, r.Typed.Text+" by cursors", idsOf(s.follow(t, r)), idsOf(answer.Hits))
		wantSame(t, r.Typed.Text+" by numbers", idsOf(s.turn(t, r)), idsOf(answer.Hits))
	}
}

// afterNames checks that the first hits are those whose name has all words, and returns the others.
func afterNames(t *testing.T, all []product, words []string, answer *searchbox.Answer) []query.Hit {
	t.Helper()
	hits := slices.Clone(answer.Hits)
	if answer.Matched == searchbox.Some { // a name needs only the words that were not left out
		const leastOfName = 50
		return slices.DeleteFunc(hits, func(hit query.Hit) bool { return *hit.Score >= leastOfName })
	}
	var want []string
	for _, p := range all {
		if !slices.ContainsFunc(words, func(word string) bool { return !slices.Contains(strings.Fields(p.Name), word) }) {
			want = append(want, strconv.Itoa(p.ID))
		}
	}
	wantSame(t, "the names with "+strings.Join(words, " "), sorted(idsOf(hits[:len(want)])), sorted(want))
	return hits[len(want):]
}

// wantScores compares scores up to a common factor, in which the engines differ.
func wantScores(t *testing.T, what string, hits []query.Hit, want map[string]float64) {
	t.Helper()
	for i, hit := range hits {
		got, model := *hit.Score / *hits[0].Score, want[hit.ID]/want[hits[0].ID]
		if math.Abs(got-model) > 1e-4 || i > 0 && *hit.Score > *hits[i-1].Score {
			t.Errorf("%s: hit %d, document %s, has %v of the best score; want %v", what, i, hit.ID, got, model)
			return
		}
	}
}
