package callers

import (
	"testing"

	"github.com/lanternist/lanternist/views"
)

func TestSearchesHaveTheEditionOfTheirView(t *testing.T) {
	defs, err := views.Parse("v.yaml", []byte("view: v\nfrom: t\nfields: [id]\nsearch: {}"))
	if err != nil {
		t.Fatal(err)
	}
	defs[0].UseEdition(edition.Of2027)
	if got := tuningsOf(defs)["v"].Edition; got != edition.Of2027 {
		t.Errorf("the edition is %d", got)
	}
	if got := DescribeSearches(defs); len(got) > 0 {
		t.Errorf("a view without settings is in the plan: %v", got)
	}
}
