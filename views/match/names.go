package match

import (
	"math"
	"slices"
	"unicode/utf8"

	"github.com/lanternist/lanternist/views/words"
)

// Name is the score of the documents that have all words of a short text in one short field. It uses neither statistics
// nor other fields, so all readers get the same.
type Name struct {
	Bonus            // for having all words
	Choices []Choice // are added; all have the field of Bonus, and the last has the lengths
}

const (
	// namePoints is what each word scores in the fields with names that weigh least. BM25 gives less even to a word that is
	// unique among ten million documents.
	namePoints = 50
	// levelFactor multiplies it for each higher weight. So a word inside a title precedes a tag that equals it.
	levelFactor = 4
)

// What a name adds, as shares of its points. A boost easily outweighs the small ones.
const (
	extraShare    = 3    // the field has the parts that a match need not have
	beginsShare   = 2.5  // a value begins with the text, as it was typed
	wholeShare    = 0.3  // a value has no other words
	spellingShare = 0.25 // the words are complete, and spelled as typed
	shortShare    = 0.2  // the field has one word; each further one lowers it
	orderShare    = 0.12 // the words follow each other as typed
)

// Limits of the scores of names.
const (
	namePartsMax  = 8
	nameWorthMin  = 0.25
	nameWorthsMax = 3
	nameLeavesMax = 400 // of all names, because Elasticsearch may accept only 1,024 clauses
	pairsMax      = 24  // of the alternatives of two words
)

// rounded returns a number whose sums are exact in a float32. So equal names have equal scores in every engine.
func rounded(points float64) float64 { return math.Round(points*64) / 64 }

// names returns a name for each field and each worth of alternatives, the most important ones first.
func (q *Query) names(scope Scope) (names []Name) {
	scope.Fields = slices.DeleteFunc(slices.Clone(scope.Fields), func(field int) bool { return !scope.Settings.HasNames(field) })
	words := q.words()
	if len(words) > namePartsMax {
		return nil
	}
	levels := slices.DeleteFunc(worths(Join(Or, words...)), func(worth float64) bool { return worth < nameWorthMin })
	if len(levels) > nameWorthsMax {
		levels = slices.Delete(levels, nameWorthsMax-1, len(levels)-1)
	}
	leaves := 0
	for i, field := range scope.Fields {
		lower := Scope{Settings: scope.Settings, Fields: scope.Fields[i:]}
		factor := math.Pow(levelFactor, float64(len(lower.levels())-1))
		for _, worth := range levels {
			parts := make([]*Node, len(words))
			for i, part := range words {
				parts[i] = part.worthAtLeast(worth)
			}
			if slices.Contains(parts, nil) {
				continue
			}
			name := q.name(parts, field, namePoints*float64(len(parts))*factor*worth*worth)
			if leaves += name.leaves(); leaves > nameLeavesMax {
				return names
			}
			names = append(names, name)
		}
	}
	return names
}

// words returns the parts without the extras.
func (q *Query) words() []*Node { return q.Parts[:len(q.Parts)-q.Extras] }

// name returns the score of one field.
func (q *Query) name(parts []*Node, field int, points float64) Name {
	bonus := func(condition *Node, share float64) Bonus {
		return Bonus{condition, []int{field}, rounded(points * share)}
	}
	n, needed := len(parts), parts
	if q.endsWithOptionalLetter() {
		needed = parts[:n-1]
	}
	name := Name{Bonus: bonus(Join(And, Join(And, needed...), &Node{Kind: Not, Operands: []*Node{token(words.LongToken)}}), 1)}
	add := func(condition *Node, share float64) {
		if condition != nil {
			name.Choices = append(name.Choices, Choice{bonus(condition, share)})
		}
	}
	add(q.begins(parts), beginsShare)
	extras := slices.Concat(parts[len(needed):], q.Parts[n:])
	for _, extra := range extras {
		add(extra, extraShare/float64(len(extras)))
	}
	add(ending(parts[n-1], n), wholeShare)
	for _, part := range needed {
		add(q.asTyped(part), spellingShare/float64(n))
	}
	for i := 1; i < n; i++ {
		add(following(parts[i-1], parts[i]), orderShare/float64(n-1))
	}
	var short Choice
	for length := 1; length <= words.LengthMax; length++ {
		short = append(short, bonus(token(words.LengthToken(length)), shortShare*float64(words.LengthMax+1-length)/words.LengthMax))
	}
	name.Choices = append(name.Choices, short)
	return name
}

// begins returns the condition that a value begins with the parts. Equal stems are not enough: for "apples", "Apple juice"
// must not precede "Gala apples".
func (q *Query) begins(parts []*Node) *Node {
	var all []*Node
	for i, part := range parts {
		if leaves := part.outer(false); slices.ContainsFunc(leaves, func(leaf *Node) bool { return leaf.Kind == Prefix }) {
			part = Join(Or, slices.DeleteFunc(leaves, func(leaf *Node) bool { return q.isStemOfPrefix(leaf, parts[i]) })...)
		} else if q.Spellings != nil {
			all = append(all, q.asTyped(part))
		}
		if i == 0 {
			all = append(all, Join(Or, beginnings(part, words.FirstToken)...))
		} else {
			all = append(all, following(parts[i-1], part))
		}
	}
	return Join(And, all...)
}

// isStemOfPrefix reports whether a leaf is the term of a typed word whose spelling is a prefix in the part. The word
// before an incomplete one has only the prefix of their joined form.
func (q *Query) isStemOfPrefix(leaf, part *Node) bool {
	return leaf.Kind == Terms && len(leaf.Words) == 1 && part.has(&Node{Kind: Prefix, Words: []string{q.Spellings[leaf.Words[0]]}})
}

func (n *Name) leaves() int {
	count := n.If.size()
	for _, b := range slices.Concat(n.Choices...) {
		count += b.If.size()
	}
	return count
}

// endsWithOptionalLetter reports whether the last part is a single letter that a match need not have.
func (q *Query) endsWithOptionalLetter() bool {
	words := q.words()
	own := words[len(words)-1].outer(false)[0]
	return len(words) > 1 && utf8.RuneCountInString(own.Words[0]) == 1 && !q.Match.has(own)
}

// asTyped returns the condition that a field has the own word of a part, or a joined or split form, with the typed
// letters. It may be nil.
func (q *Query) asTyped(part *Node) *Node {
	var forms []*Node
	for i, leaf := range part.outer(false) {
		var spelled []*Node
		for _, term := range leaf.Words {
			if spelling, ok := q.Spellings[term]; ok {
				spelled = append(spelled, Term(words.SpellingMark+spelling))
			}
		}
		switch {
		case leaf.Kind != Terms:
		case len(spelled) == len(leaf.Words):
			forms = append(forms, Join(And, spelled...))
		case i == 0:
			forms = append(forms, leaf)
		}
	}
	return Join(Or, forms...)
}

func token(text string) *Node { return &Node{Kind: Token, Words: []string{text}} }

// beginnings returns a token for each word with which a part can begin.
func beginnings(part *Node, tokenOf func(word string) string) (tokens []*Node) {
	for _, leaf := range part.outer(false) {
		one := token(tokenOf(leaf.Words[0]))
		if leaf.Kind == Prefix {
			one.Kind = TokenPrefix
		}
		tokens = append(tokens, one)
	}
	return tokens
}

// following returns the condition that one part directly follows another, or that one word stands for both.
func following(left, right *Node) *Node {
	var pairs []*Node
	for _, leaf := range left.outer(true) {
		if right.has(leaf) && !leaf.equals(left.outer(true)[0]) {
			pairs = append(pairs, leaf)
		} else if leaf.Kind == Terms {
			pairs = append(pairs, beginnings(right, func(word string) string { return words.PairToken(leaf.Words[len(leaf.Words)-1], word) })...)
		}
	}
	return Join(Or, pairs[:min(len(pairs), pairsMax)]...)
}

// ending returns the condition that a value ends with the complete last of n parts, and has no more words than they do.
func ending(last *Node, n int) *Node {
	var tokens []*Node
	for _, leaf := range last.outer(true) {
		if more := len(leaf.Words) - 1; leaf.Kind == Terms {
			tokens = append(tokens, token(words.LastToken(n+more, leaf.Words[more])))
		}
	}
	return Join(Or, tokens...)
}

// outer returns the leaves with which a part can begin, or with which it can end.
func (n *Node) outer(end bool) (leaves []*Node) {
	switch {
	case n.Kind <= Similar:
		return []*Node{n}
	case n.Kind == And && end:
		return n.Operands[len(n.Operands)-1].outer(end)
	case n.Kind == And:
		return n.Operands[0].outer(end)
	}
	for _, operand := range n.Operands {
		leaves = append(leaves, operand.outer(end)...)
	}
	return leaves
}
