package postgres

import (
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/views/query"
)

// differentWords returns words of eight letters for a text of a size. No stem is shorter than its word, or shared.
func differentWords(size int) []string {
	const letters = "bcdfghjkmnpqrtvwxz"
	words := make([]string, size/len("abcdefgh "))
	for i := range words {
		word := []byte("ka-----k")
		for at, n := 2, i; at < 7; at, n = at+1, n/len(letters) {
			word[at] = letters[n%len(letters)]
		}
		words[i] = string(word)
	}
	return words
}

// The manual says that a document holds 200 KB of different words, or half of that in a field with a weight.
func TestSizeOfWords(t *testing.T) {
	for name, c := range map[string]struct {
		sections string
		limit    int
	}{
		"plain":    {"text: {language: english, fields: {name: 1}}\n", 200 << 10},
		"weighted": {"text: {language: english, fields: {name: 3, brand: 1}}\naccess: prepared\n", 100 << 10},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			all := differentWords(6 * c.limit)
			within, beyond := all[:len(all)/6], all[len(all)/6:]
			p := newNamedProducts(t, c.sections, strings.Join(within, " "), strings.Join(beyond, " "))
			var missing int
			p.check(p.store.client.pool.QueryRow(t.Context(), `SELECT count(*) FROM (
				SELECT mark || word FROM unnest($1::text[]) word, unnest(ARRAY['', '=']) mark
				EXCEPT SELECT unnest(tsvector_to_array(_words)) FROM `+p.store.client.table("_products_1")+` WHERE _id = '0') lost`, within).Scan(&missing))
			if missing > 0 {
				t.Errorf("%d stems and spellings are not stored", missing)
			}
			// Positions have a limit of their own, which also marks a field.
			marks := map[string]bool{"0": len(within) > positionMax-labelPositions, "1": true}
			for word, want := range map[string][]string{
				within[0]: {"0"}, within[len(within)-1]: {"0"}, beyond[0]: {"1"}, beyond[len(beyond)-1]: nil,
			} {
				result, err := p.store.Searcher().Search(t.Context(), query.Query{Text: word, Size: 10, SinglePage: true})
				p.check(err)
				var ids []string
				for _, hit := range result.Hits {
					if ids = append(ids, hit.ID); slices.Contains(hit.Ignored, "name") != marks[hit.ID] {
						t.Errorf("document %s is marked with %q", hit.ID, hit.Ignored)
					}
				}
				if slices.Sort(ids); !slices.Equal(ids, want) {
					t.Errorf("%s finds %q, want %q", word, ids, want)
				}
			}
		})
	}
}
