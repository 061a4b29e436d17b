package search

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

func TestUserAliasesFollowPromotions(t *testing.T) {
	c := client(t)
	s := c.Store(notesView(t, "search: {}"))
	live(t, s, 1)
	legacy, unfit := c.cfg.Prefix+"legacy", c.cfg.Prefix+"unfit"
	for alias, field := range map[string]string{legacy: "tenant", unfit: "note"} {
		body := object{"filter": object{"term": object{field: "acme"}}, "routing": "7"}
		raw(t, c, http.MethodPut, "/"+s.names.generation(1).index+"/_alias/"+alias, body, nil)
	}
	on := func(number int, alias string) string {
		state, err := s.state(t.Context(), number)
		if err != nil {
			t.Fatal(err)
		}
		return string(state.Aliases[alias])
	}
	want := on(1, legacy)
	live(t, s, 2)
	if on(2, legacy) != want || on(1, legacy) != "" || len(s.Warnings()) > 0 {
		t.Errorf("alias is %q, was %q; warnings: %q", on(2, legacy), want, s.Warnings())
	}

	live(t, s.Redefined(notesView(t, "search: {mappings: {note: {type: long}}}")), 3)
	if on(3, legacy) != want || on(3, s.names.alias) == "" || on(2, unfit) == "" {
		t.Error("only the alias whose filter does not fit must stay")
	}
	if got := s.Warnings(); len(got) != 2 || strings.Count(fmt.Sprint(got), "alias "+unfit) != 2 {
		t.Errorf("warnings: %q", got)
	}
}
