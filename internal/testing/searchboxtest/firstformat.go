package searchboxtest

import (
	"context"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/internal/query"
	"github.com/lanternist/lanternist/internal/text/searchbox"
	"github.com/lanternist/lanternist/internal/text/terms"
	"github.com/lanternist/lanternist/projectors"
)

// The fixtures of the engines have these sections and products, with version 1.
const firstFormatSections = "access: prepared\ntext: {language: german, fields: {name: 3, secret: 2, description: 1}}\n"

var firstFormatProducts = []product{
	{ID: 1, Name: "Flasche 1,5 l", Description: "Für Kühlschrank-Türen"},
	{ID: 2, Name: "C++ Buch", Description: "978-3-16-148410-0"},
	{ID: 3, Name: "C# Buch", Description: "智能手机"},
}

// RunFirstFormat checks that a generation with terms of format 1 follows its own rules until a rebuild, and after a
// rollback. open returns a store with the fixture as its live generation 1.
func RunFirstFormat(t *testing.T, open Open) {
	s := &shop{view: View(t, firstFormatSections), version: 1}
	s.Engine = open(t, s.view)
	s.box = searchbox.Box{Engine: s.Searcher.Search}
	s.wantFound(t, map[string]string{"1,5": "all 1"}) // in a process that only reads
	infos, err := s.Store.Generations(t.Context())
	must(t, err)
	wantSame(t, "the hash of the view", s.view.Hash(), infos[0].Hash)
	must(t, s.Store.Relabel(t.Context(), s.Store, infos[0]))
	s.generation, err = s.Store.Open(t.Context(), 1)
	must(t, err)
	added := product{ID: 4, Name: "Kanne 1,5 l", Description: "978-3-16-148410-0"}
	s.put(t, added)
	s.wantFormat(t, true)

	s.generation, err = s.Store.Create(t.Context(), projectors.Info{Number: 2, Hash: s.view.Hash(), Epoch: "7-1"})
	must(t, err)
	s.put(t, append(slices.Clone(firstFormatProducts), added)...)
	must(t, s.Store.(projectors.Preparer).Prepare(t.Context(), 2))
	s.wantFound(t, map[string]string{"1,5": "all 1 4"})
	must(t, s.Store.Promote(t.Context(), 2))
	s.wantFormat(t, false)
	must(t, s.Store.Promote(t.Context(), 1))
	s.wantFormat(t, true)
}

// wantFormat checks the searches and the warnings of the live generation.
func (s *shop) wantFormat(t *testing.T, first bool) {
	t.Helper()
	s.wantFound(t, map[string]string{"tür": "all 1", "kühl*": "all 1", "flashce": "all 1", "手机": "all 3"})
	if first {
		s.wantFound(t, map[string]string{"1.5": "all", "c++": "all 2 3", "9783161484100": "all"})
	} else {
		s.wantFound(t, map[string]string{"1.5": "all 1 4", "c++": "all 2", "9783161484100": "all 2 4"})
	}
	for _, restriction := range []*query.Restriction{nil, {Visible: func(path string) bool { return path != "secret" }}} {
		r := text("1,5")
		r.Restriction, r.Highlight, r.Size = restriction, true, 1
		var names []string
		for _, hit := range s.follow(t, r) {
			names = append(names, hit.Highlight["name"]...)
		}
		wantSame(t, "highlights of all pages", sorted(names), []string{"Flasche <em>1,5</em> l", "Kanne <em>1,5</em> l"})
	}
	store := s.Store.(interface {
		Maintain(ctx context.Context, owned func(projectors.Info) error) error
		Warnings() []string
	})
	must(t, store.Maintain(t.Context(), func(projectors.Info) error { return nil }))
	wantSame(t, "the advice to rebuild", slices.Contains(store.Warnings(), terms.FirstFormatWarning("products")), first)
}
