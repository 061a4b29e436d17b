package postgres

import (
	"context"
	"fmt"
	"reflect"
	"slices"
)

// The first stored formats that have a part of the present layout.
const (
	tableFormat   = 2 // the table of a view that is not searched
	rankedFormat  = 4 // _length, places and the dictionary
	numbersFormat = 7 // the numbers in flattened objects
	// prefixesFormat has words.PrefixTokens and the lexemes of fractions. They only save time, so HasLayout ignores them.
	prefixesFormat = 8
)

// HasLayout implements sink.Store.
func (s *Store) HasLayout(ctx context.Context, number int) (bool, error) {
	r, err := s.record(ctx, s.client.pool, number)
	if err != nil {
		return false, fmt.Errorf("read layout of generation %d of %s: %w", number, s.view, classify(err))
	}
	least := tableFormat
	switch {
	case slices.ContainsFunc(r.Columns, func(c column) bool { return c.As == asFlattened }):
		least = numbersFormat
	case r.Searched:
		least = rankedFormat
	}
	return r.Format >= least && reflect.DeepEqual(r.contents(), s.layout.contents()), nil
}

// contents returns the part of a layout that decides what reads find. It leaves out where the values are stored, their
// indexes, and their types in the SQL view.
func (l *layout) contents() layout {
	kept := layout{
		Searched: l.Searched, Lookups: append([]string{}, l.Lookups...), Language: l.Language, HasFieldWords: l.HasFieldWords,
		Text: l.Text, Embedding: l.Embedding,
	}
	for _, c := range l.Columns {
		if integerBits[c.Type] > 0 {
			c.Type = sqlBigint
		}
		if c.SQL != nil {
			c.KeyRules = c.SQL.Comparer().Rules()
		}
		kept.Columns = append(kept.Columns, column{
			Path: c.Path, Type: c.Type, List: c.List, Text: c.Text, Words: c.Words, Nest: c.Nest, As: c.As, Narrow: c.Narrow,
			NoValues: c.NoValues, KeyRules: c.KeyRules,
		})
	}
	return kept
}
