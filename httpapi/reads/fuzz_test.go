package reads

import (
	"errors"
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/test/apitest"
	"github.com/lanternist/lanternist/views/query"
)

// FuzzCursor checks that the text of a cursor is refused, or is read as a cursor that this server could have made.
func FuzzCursor(f *testing.F) {
	f.Add(encodeSearchCursor(position{lsn: 7, offset: 9, at: time.UnixMilli(5)}, "inner"))
	for _, text := range []string{"", "e30", "eyJvIjotMX0", "eyJsIjoxODQ0Njc0NDA3MzcwOTU1MTYxNn0", "bnVsbA", "W10", "*", "YQ=="} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if after, err := decodeLookupCursor(text); err == nil && after == "" && len(text) > 1 {
			t.Fatalf("lookup cursor %q reads as nothing", text)
		}
		pos, inner, err := decodeSearchCursor(text)
		if err != nil {
			return
		}
		again, innerAgain, err := decodeSearchCursor(encodeSearchCursor(pos, inner))
		if err != nil || innerAgain != inner || again.lsn != pos.lsn || again.offset != pos.offset || !again.at.Equal(pos.at) {
			t.Fatalf("%q is %+v %q, and then %+v %q, %v", text, pos, inner, again, innerAgain, err)
		}
	})
}

// FuzzParameters checks that the query of a request is read as values, or refused with a problem for the client.
func FuzzParameters(f *testing.F) {
	for _, raw := range []string{"", "customer_id=7", "customer_id=7&status=paid", "customer_id=1&customer_id=2", "q=a&filter=b:c&sort=-d&facets=e",
		"filter=a:%22b%22c&sort=,", "after=0/16B3748%407-1&wait=2s", "after=xid:0&wait=-1s", "wait=9999999999h", "%zz=1", "id=%00"} {
		f.Add(raw)
	}
	compiled, err := apitest.CompileView(apitest.OrdersYAML)
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, raw string) {
		values, err := url.ParseQuery(raw)
		if err != nil {
			return
		}
		lookup, parts, err := lookupOf(compiled, compiled.Cache().Lookups, values, fixedParameters)
		var problem *route.Problem
		switch {
		case err == nil && (len(lookup.Fields) == 0 || lookup.Value(parts...) == ""):
			t.Fatalf("%q is lookup %v with %q", raw, lookup, parts)
		case err != nil && (!errors.As(err, &problem) || problem.Status != http.StatusUnprocessableEntity):
			t.Fatalf("%q: %v", raw, err)
		}
		in := searchInput{Text: values.Get("q"), Filter: values.Get("filter"), Sort: values.Get("sort"), Facets: values["facets"]}
		if _, err := in.request(); err != nil && !errors.Is(err, query.ErrBadQuery) {
			t.Fatalf("%q: %v", raw, err)
		}
		if token, err := route.ParseToken(values.Get("after")); err == nil && token.LSN == 0 && token.XID == 0 && values.Get("after") == "" {
			t.Fatal("nothing is a token")
		}
	})
}
