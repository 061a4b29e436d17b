package searchtest

import (
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
)

// alphabet sorts the same words as German names, as Swedish brands, and by their bytes.
func alphabet(t *testing.T, open Open) {
	const byBytes = "Banane Zebra apple eBook Äpfel Åsna Éclair Öl"
	var all []product
	for i, word := range strings.Fields(byBytes) {
		all = append(all, product{ID: i, Name: word, Brand: word, Secret: word, Description: "Ware"})
	}
	s := newShop(t, open, "text: {language: german}\nalphabetical: {name: de, brand: sv}\naccess: prepared\n", all)
	wordsOf := func(hits []query.Hit) (words []string) {
		for _, hit := range hits {
			words = append(words, all[hit.ID[0]-'0'].Name)
		}
		return words
	}
	restricted := text("ware")
	restricted.Restriction = &query.Restriction{Visible: func(string) bool { return true }}
	for field, order := range map[string]string{
		"name":   "Äpfel apple Åsna Banane eBook Éclair Öl Zebra",
		"brand":  "apple Banane eBook Éclair Zebra Åsna Äpfel Öl",
		"secret": byBytes,
	} {
		for _, r := range []searchbox.Request{{}, restricted} {
			want := strings.Fields(order)
			r.Size, r.Sort = 3, []query.Sort{{Field: field}}
			wantSame(t, field, wordsOf(s.follow(t, r)), want)
			wantSame(t, field+" from Z", wordsOf(s.follow(t, filtered(t, r, field+">=Z"))), want[slices.Index(want, "Zebra"):])
			wantSame(t, field+" equal", wordsOf(s.follow(t, filtered(t, r, field+":Öl,Apfel,APPLE"))), []string{"Öl"})
			slices.Reverse(want)
			r.Sort[0].Descending = true
			wantSame(t, "-"+field, wordsOf(s.follow(t, r)), want)
		}
	}
}
