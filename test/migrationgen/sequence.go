package migrationgen

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// The options of a sequence.
const (
	Listed    = "listed"    // source.tables names each table, instead of a pattern
	Loading   = "loading"   // the steps begin during the first load
	Throttled = "throttled" // loads and rebuilds are slow, so that later steps meet them
	Unwatched = "unwatched" // source.schema_check is long
	Used      = "used"      // source.columns is used, and there is no relay, which would need all columns
	byList    = "by-list"   // partitions have lists as their bounds, instead of ranges
)

// The flags of a step.
const (
	atomic = "atomic" // its statements are one transaction
	writes = "writes" // rows are written after each statement
	read   = "read"   // the views are read with the token of each transaction
)

var (
	options = []string{Listed, Loading, Throttled, Unwatched, byList}
	flags   = []string{atomic, writes, read}
)

// Sequence is a test case.
type Sequence struct {
	views, options []string
	steps          []step
}

type step struct {
	recipe string
	target string // a table or table.column, by its first name; "" if the recipe needs none
	seed   uint64 // decides the details
	flags  []string
}

// Has reports whether the sequence has an option.
func (s Sequence) Has(option string) bool { return slices.Contains(s.options, option) }

// String returns the form that Parse reads.
func (s Sequence) String() string {
	parts := []string{strings.Join(slices.Concat(s.views, s.options), " ")}
	return strings.Join(append(parts, texts(s.steps, step.String)...), "; ")
}

func (s step) String() string {
	words := append([]string{s.recipe, s.target, strconv.FormatUint(s.seed, 10)}, s.flags...)
	return strings.Join(filter(words, func(w string) bool { return w != "" && w != "0" }), " ")
}

func (s step) has(flag string) bool { return slices.Contains(s.flags, flag) }

// Parse reads a sequence. It refuses a step that would do nothing, so a stored case cannot silently lose its effect.
func Parse(text string) (s Sequence, err error) {
	parts := strings.Split(text, ";")
	for word := range strings.FieldsSeq(parts[0]) {
		switch {
		case slices.Contains(options, word), word == Used:
			s.options = append(s.options, word)
		case definitions()[word] != nil:
			s.views = append(s.views, word)
		default:
			return s, fmt.Errorf("%q is neither a view nor an option", word)
		}
	}
	if len(s.views) == 0 {
		return s, fmt.Errorf("%q names no view", text)
	}
	m := newModel(s)
	for _, part := range parts[1:] {
		st := parseStep(part)
		if !m.run(st) {
			return s, fmt.Errorf("step %q is unknown, or does not fit the schema", strings.TrimSpace(part))
		}
		s.steps = append(s.steps, st)
	}
	return s, nil
}

func parseStep(text string) (s step) {
	for i, word := range strings.Fields(text) {
		switch seed, err := strconv.ParseUint(word, 10, 64); {
		case i == 0:
			s.recipe = word
		case err == nil:
			s.seed = seed
		case slices.Contains(flags, word):
			s.flags = append(s.flags, word)
		default:
			s.target += word
		}
	}
	return s
}

// Reduce removes views, steps, options and flags for as long as fails returns true for the rest.
func (s Sequence) Reduce(fails func(Sequence) bool) Sequence {
	results := map[string]bool{}
	try := func() bool {
		candidate := s.effective()
		text := candidate.String()
		if _, known := results[text]; !known {
			results[text] = len(s.views) > 0 && fails(candidate)
		}
		return results[text]
	}
	for before := ""; before != s.String(); {
		before = s.String()
		shorten(&s.views, try)
		s = s.effective()
		shorten(&s.steps, try)
		shorten(&s.options, try)
		for i := range s.steps {
			shorten(&s.steps[i].flags, try)
		}
	}
	return s
}

// effective returns a copy without the steps that do nothing.
func (s Sequence) effective() Sequence {
	s.steps = filter(s.steps, newModel(s).run)
	return s
}

// shorten removes runs of elements, the longest and last first. It undoes each removal that accept refuses.
func shorten[T any](list *[]T, accept func() bool) {
	for size := (len(*list) + 1) / 2; size > 0; size /= 2 {
		for end := len(*list); end > 0; end -= size {
			before := *list
			if *list = slices.Concat(before[:max(0, end-size)], before[end:]); !accept() {
				*list = before
			}
		}
	}
}

// filter returns the elements that keep accepts. It calls keep once for each, in order.
func filter[T any](list []T, keep func(T) bool) (kept []T) {
	for _, e := range list {
		if keep(e) {
			kept = append(kept, e)
		}
	}
	return kept
}

func texts[T any](list []T, text func(T) string) (all []string) {
	for _, e := range list {
		all = append(all, text(e))
	}
	return all
}
