package typed

import (
	"context"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/words"
)

// Reading is how a text is understood. It depends on the visible documents, and never on filters. The zero value
// stands for all words as they were typed.
//
// Its JSON lacks the corrections, because they may be words of documents that the filters leave out.
type Reading struct {
	// Doubts has the words with corrections, in their order.
	Doubts []Doubt `json:"d,omitempty"`
	// Groups is set if words are left out. A document then needs all parts of one group. A group has indexes of
	// match.Query.Parts, and the rarest one comes first.
	Groups [][]int `json:"g,omitempty"`

	visible *words.Settings
}

// Doubt is a word that may be mistyped.
type Doubt struct {
	Word int `json:"w"` // its index in the text
	// Least is how many documents a similar word needs. It is 0 if no document has the typed word.
	Least int64 `json:"l,omitempty"`

	corrections []correction // the most probable first
}

func (d Doubt) isKnown() bool { return d.Least > 0 }

func (r Reading) doubtAt(word int) (Doubt, bool) {
	if i := slices.IndexFunc(r.Doubts, func(d Doubt) bool { return d.Word == word }); i >= 0 {
		return r.Doubts[i], true
	}
	return Doubt{}, false
}

// IsPartial reports whether words are left out.
func (r Reading) IsPartial() bool { return len(r.Groups) > 0 }

// IsAsTyped reports whether no word is corrected or left out.
func (r Reading) IsAsTyped() bool { return len(r.Doubts) == 0 && !r.IsPartial() }

// Corrections returns the most probable correction of each mistyped spelling in the text that was read.
func (r Reading) Corrections(in *Input) map[string]string {
	if len(r.Doubts) == 0 {
		return nil
	}
	words, best := in.typedWords(r.visible.Analyzer()), map[string]string{}
	for _, d := range r.Doubts {
		best[words[d.Word].Spelling] = strings.Join(d.corrections[0].spellings, " ")
	}
	return best
}

// Checksum detects other corrections. It is too short to identify them.
func (r Reading) Checksum() uint8 {
	var text []byte
	for _, d := range r.Doubts {
		for _, c := range d.corrections {
			text = fmt.Appendln(text, d.Word, c.spellings, c.partial)
		}
	}
	return uint8(crc32.ChecksumIEEE(text))
}

const (
	// EnoughMatches is the number of documents from which a word is not rare. A text with so many is read as typed.
	EnoughMatches = 10
	// farMore is how many times the documents of a rare word its correction needs.
	farMore = 10
	// clearlyMore replaces farMore for a word of longLetters or more, which is seldom one mistake from another word.
	clearlyMore = 2
	longLetters = 7
	// keywordsMax is the length of the texts in which each word matters. A longer one is a sentence.
	keywordsMax = 5
	// typosMax is how many words of a text are corrected.
	typosMax = 32
)

// reader finds the reading of one text.
type reader struct {
	counter
	in       Input // with the reading so far
	scope    match.Scope
	analyzer words.Analyzer
	table    *synonymTable
	words    []word // as typed
}

func (r *reader) isKeywords() bool { return len(r.words) <= keywordsMax }

// Read answers the step Correct. If Input.Reading has doubts, as it has when it comes from JSON, Read only finds their
// corrections again.
func (in *Input) Read(ctx context.Context, scope match.Scope, index Index) (Reading, error) {
	r := &reader{index: index, limit: selectedEnough, in: *in, scope: scope, analyzer: scope.Settings.Analyzer()}
	r.in.Reading = Reading{Groups: in.Reading.Groups, visible: scope.Visible()}
	r.table, r.words = in.Synonyms.in(r.analyzer), r.in.words(r.analyzer)
	if r.isKeywords() {
		r.limit = EnoughMatches * farMore
	}
	var err error
	switch {
	case len(in.Reading.Doubts) > 0:
		err = r.restore(ctx, in.Reading)
	case len(r.words) > 0 && (r.isKeywords() || !in.Found):
		err = r.read(ctx)
	}
	return r.in.Reading, err
}

// restore finds the corrections of an earlier reading, which a caller may have edited.
func (r *reader) restore(ctx context.Context, earlier Reading) error {
	var doubts []Doubt
	for i := range r.words {
		if d, ok := earlier.doubtAt(i); ok && len(doubts) < typosMax {
			doubts = append(doubts, d)
		}
	}
	return r.correct(ctx, doubts)
}

// read changes the reading until a document matches.
func (r *reader) read(ctx context.Context) error {
	first, further, err := r.doubts(ctx)
	if err == nil {
		err = r.correct(ctx, first)
	}
	if err != nil || r.in.Found || len(r.words) == 1 {
		return err
	}
	if found, err := r.matches(ctx); found || err != nil {
		return err
	}
	// A typo may be another word. Its correction stays only if the other words confirm it.
	if before := r.in.Reading; len(further) > 0 && !slices.ContainsFunc(first, r.staysUnknown) {
		r.in.Reading.Doubts = slices.DeleteFunc(slices.Clone(before.Doubts), Doubt.isKnown)
		if err := r.correct(ctx, further); err != nil {
			return err
		}
		if found, err := r.matches(ctx); found || err != nil {
			return err
		}
		r.in.Reading = before
	}
	return r.leaveOut(ctx)
}

// staysUnknown reports whether no document has a word, or a correction of it.
func (r *reader) staysUnknown(d Doubt) bool {
	_, corrected := r.in.Reading.doubtAt(d.Word)
	return !d.isKnown() && !corrected
}

// doubts returns the unknown and the rare words, and the known words that are doubted if nothing matches.
func (r *reader) doubts(ctx context.Context) (first, further []Doubt, err error) {
	var places []int
	var nodes []*match.Node
	for at := 0; at < len(r.words); {
		n, synonyms := r.table.longest(r.words[at:])
		if synonyms == nil && utf8.RuneCountInString(r.words[at].Spelling) >= TypoLettersMin {
			places, nodes = append(places, at), append(nodes, r.words[at].node())
		}
		at += n
	}
	counts, err := r.count(ctx, nodes...)
	for i, n := range counts {
		switch at := places[i]; {
		case n == 0:
			first = append(first, Doubt{Word: at})
		case !r.isKeywords():
		case n < EnoughMatches:
			first, further = append(first, Doubt{Word: at, Least: n * factorFor(r.words[at])}), append(further, Doubt{Word: at, Least: 1})
		default:
			further = append(further, Doubt{Word: at, Least: n + 1})
		}
	}
	return first[:min(len(first), typosMax)], further, err
}

// factorFor returns how many times the documents of a rare word its correction needs.
func factorFor(w word) int64 {
	if utf8.RuneCountInString(w.Spelling) >= longLetters {
		return clearlyMore
	}
	return farMore
}

// correct adds the corrections of some words to the reading, unless their synonyms would make the query too large.
func (r *reader) correct(ctx context.Context, doubts []Doubt) error {
	doubts, err := r.corrected(ctx, doubts)
	with := r.in
	with.Reading.Doubts = slices.Concat(with.Reading.Doubts, doubts)
	slices.SortFunc(with.Reading.Doubts, func(a, b Doubt) int { return a.Word - b.Word })
	if parts, _ := with.parts(r.analyzer); sizeOf(parts...) <= termsMax {
		r.in = with
	}
	return err
}

// matches reports whether a document has all words of the reading so far.
func (r *reader) matches(ctx context.Context) (bool, error) {
	counts, err := r.count(ctx, r.in.allOf(r.in.words(r.analyzer), r.analyzer))
	return err == nil && counts[0] > 0, err
}
