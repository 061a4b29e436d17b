package typed

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/words"
)

func show(n *match.Node) string {
	if n == nil {
		return ""
	}
	var parts []string
	for _, operand := range n.Operands {
		parts = append(parts, show(operand))
	}
	if n.Kind == match.And || n.Kind == match.Or {
		return "(" + strings.Join(parts, map[match.Kind]string{match.And: " & ", match.Or: " | "}[n.Kind]) + ")"
	}
	return strings.Join(n.Words, "_") + map[match.Kind]string{match.Prefix: "*"}[n.Kind]
}

func TestQuery(t *testing.T) {
	synonyms := NewSynonyms([][]string{{"sofa", "Couches"}, {"tv", "television set"}, {"tv", "telly"}, {"television", "broadcast"}, {"e-bike", "pedelec"}, {"hifi", "stereo"}})
	for text, want := range map[string]string{
		"red, red, lamps":  "(red & lamp)",
		"couch":            "(couch | sofa)",
		"tv":               "(tv | televis_set | telli)",
		"telly":            "(telli | tv)",
		"television, sets": "((televis & set) | tv)",
		"television":       "(televis | broadcast)",
		"red, lam*":        "(red & (lam | lam*))",
		"red, l*":          "red",
		"red, 京*":          "(red & 京)",
		"red, lam *":       "(red & lam)",
		"tooth brush":      "((tooth | toothbrush) & (brush | toothbrush))",
		"vitamin e":        "(vitamin & e)",
		"cook ing":         "((cook | cooking*) & (ing | cooking*))",
		"3 4":              "(3 & 4)",
		"l*":               "(l | l*)",
		"wi-fi":            "((wi | wifi) & (fi | wifi))",
		"t-shi*":           "((t | (tshi | tshi*)) & ((shi | shi*) | (tshi | tshi*)))",
		"3.5mm":            "(3.5mm | 3.5_mm)",
		"256 gb":           "((256 | 256gb) & (gb | 256gb))",
		"250m*":            "((250m | 250m*) | (250_m | 250))",
		"rtx40*":           "((rtx40 | rtx40*) | (rtx_40 | (rtx & 40*)))",
		"a4*":              "((a4 | a4*) | a_4)",
		"pedelec":          "(pedelec | e_bike | ebik)",
		"hi-fi":            "((hi | (hifi | stereo)) & (fi | (hifi | stereo)))",
		"a1b2c":            "a1b2c",
		"red, cou*":        "(red & ((cou | cou*) | sofa))",
		"red, co*":         "(red & (co | co*))",
		"-":                "",
	} {
		in := Input{Synonyms: synonyms}
		in.Text, in.Prefix = strings.CutSuffix(text, "*")
		q, err := in.Query((&words.Settings{Language: "english"}).Analyzer())
		if err != nil || show(q.Match) != want {
			t.Errorf("%q: got %s, %v; want %s", text, show(q.Match), err, want)
		}
	}
}

func TestEachPrefixScoresOnce(t *testing.T) {
	in := Input{Text: "t-shi", Prefix: true}
	q, err := in.Query((&words.Settings{}).Analyzer())
	if err != nil {
		t.Fatal(err)
	}
	if got := show(match.Join(match.Or, q.Inexact()...)); got != "(tshi* | shi*)" {
		t.Errorf("the prefixes are %s, want tshi* and shi*", got)
	}
}

// FuzzQuery checks that every text gives leaves which the engines can translate, also if it is a synonym.
func FuzzQuery(f *testing.F) {
	for _, text := range []string{"rtx4070t", "®-™ \ufe0f×\ufe0f", "1/2in 3.5 mm a´b", "ไทย1 ½x"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		in := Input{Text: text, Prefix: true, Synonyms: NewSynonyms([][]string{{text, "other"}})}
		q, err := in.Query((&words.Settings{Language: "french"}).Analyzer())
		if err != nil {
			return // a limit
		}
		for leaf := range q.Match.Leaves() {
			if len(leaf.Words) == 0 || slices.Contains(leaf.Words, "") {
				t.Errorf("%q has the leaf %q", text, leaf.Words)
			}
		}
	})
}

func TestTooManySynonyms(t *testing.T) {
	var in Input
	var groups [][]string
	for i := range 60 {
		in.Text += fmt.Sprint(" w", i)
		groups = append(groups, []string{fmt.Sprint("w", i), "a b c d e f g h"})
	}
	in.Synonyms = NewSynonyms(groups)
	if _, err := in.Query((&words.Settings{}).Analyzer()); err == nil {
		t.Error("the query is accepted")
	}
}

// TestBeginningsLoseNoWord compares the words that a typo may mean with the distance to each word and its beginnings.
func TestBeginningsLoseNoWord(t *testing.T) {
	spellings := []string{""}
	for i := 0; len(spellings[i]) < 7; i++ {
		spellings = append(spellings, spellings[i]+"a", spellings[i]+"b", spellings[i]+"c")
	}
	for _, text := range []string{"abcab", "aabbc", "cbacca"} {
		for _, incomplete := range []bool{false, true} {
			typo, _ := typoOf(word{Spelling: text, incomplete: incomplete}, Doubt{}, true, 2)
			for _, spelling := range spellings {
				mistakes := match.Mistakes(text, spelling)
				for n := 0; incomplete && n < len(spelling); n++ {
					mistakes = min(mistakes, match.Mistakes(text, spelling[:n]))
				}
				if _, got := typo.correctionTo(spelling); got != (mistakes == 1) {
					t.Fatalf("%s (incomplete: %t) is %d mistakes from %s, and may mean it: %t", text, incomplete, mistakes, spelling, got)
				}
			}
		}
	}
}

// apart is an index in which no document has two words. It has the number of documents of each.
type apart map[string]int64

func (a apart) Count(_ context.Context, nodes []*match.Node, limit int64) (counts []int64, _ error) {
	for _, n := range nodes {
		counts = append(counts, min(a[show(n)], limit))
	}
	return counts, nil
}

func (apart) Candidates(_ context.Context, typos []Typo) ([][]Candidate, error) {
	return make([][]Candidate, len(typos)), nil
}

func TestRarestWordsSelect(t *testing.T) {
	index := apart{"the": 900_000, "lamp": 20_000, "desk": 5000, "red": 900, "oak": 700, "brass": 400, "rare": 3}
	for text, want := range map[string]string{
		"the rare red oak brass desk": "(rare | brass | oak)",
		"the rare desk lamp x y":      "(rare | desk)",
		"the rare lamp x y z":         "(rare | lamp)",
		"red oak brass desk lamp":     "(brass | oak | red | desk)",
		"the lamp":                    "lamp",
	} {
		in, settings := Input{Text: strings.ReplaceAll(text, " ", ", ")}, &words.Settings{}
		var err error
		if in.Reading, err = in.Read(t.Context(), match.Scope{Settings: settings}, index); err != nil {
			t.Fatal(err)
		}
		if q, err := in.Query(settings.Analyzer()); err != nil || show(q.Match) != want {
			t.Errorf("%q: got %s, %v; want %s", text, show(q.Match), err, want)
		}
	}
}
