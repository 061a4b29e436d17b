package searchtest

import (
	"fmt"
	"testing"

	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
)

// variants checks the ways in which people write one word. Where the order matters, the wanted product has the higher id.
func variants(t *testing.T, open Open) {
	t.Run("german", func(t *testing.T) {
		s := shopIn(t, open, "german", map[int]string{
			1: "Tür", 2: "Kühlschrank", 3: "Tueren", 4: "Flasche 0,5 l", 5: "Flasche 1,5 l", 6: "Akku 10.000 mAh",
			10: "978-3-16-148410-0", 11: "9780306406157", 12: "C# primer", 13: "C++ primer", 14: "Galaxy S9", 15: "Galaxy S9+",
			20: "奶牛", 21: "牛奶", 22: "手动咖啡机", 23: "智能手机黑色新款", 24: "电话", 25: "かさ", 26: "さかな",
			30: "부산광역시", 31: "서울 부산", 32: "서울 대구", 33: "닭과", 34: "부산 지도",
			35: "Nova 5", 36: "Nova 7", 37: "Sessel", 38: "Alter Stuhl",
			40: "Acme stainless steel frying pan with glass lid",
		})
		s.wantFoundAsTyped(t, map[string]string{
			"tuer": "all 1 3", "tür": "all 1>3", "kuehl*": "all 2", "kuhl*": "all 2", "flasche 1.5 l": "all 5", "10000 mah": "all 6", "10000mah": "all 6",
			"nova 7*": "all 36", "stuhl": "all 38>37",
			"9783161484100": "all 10", "97831*": "all 10", "978-0-306-40615-7": "all 11",
			"c++": "all 13", "c#": "all 12", "c primer": "all 12 13", "c+*": "all 12 13", "galaxy s9+": "all 15>14", "acme® pan": "all 40",
			"牛奶": "all 21", "牛奶*": "all 21", "牛": "all 20 21", "手机": "all 23", "黑色手机": "all 23", "黑机": "some 23", "红手机": "some 23>22",
			"座机": "all 24", "さか": "all 26", "さか*": "all 26",
			"ㅂ*": "all 30>34>31", "부*": "all 30>34>31", "붓*": "all 30>34>31", "부사*": "all 30>34>31", "부산ㄱ*": "all 30", "부산고*": "all 30",
			"서울 부*": "all 31", "달*": "all 33", "부사": "all",
		})
		s.wantFound(t, map[string]string{"1.5l": "all 5", "nova7*": "all 36"})
		for typedText, want := range map[string]string{
			"lid":    "Acme stainless steel frying pan with glass <em>lid</em>",
			"kuehl*": "<em>Kühlschrank</em>", "c++": "<em>C++</em> primer", "9783161484100": "<em>978-3-16-148410-0</em>", "부산고*": "<em>부산광역시</em>",
		} {
			r := text(typedText)
			r.Highlight = true
			var got []string
			for _, hit := range s.find(t, r).Hits {
				got = append(got, hit.Highlight["name"]...)
			}
			wantSame(t, "highlight of "+typedText, got, []string{want})
		}
		wantSame(t, "corrected", s.find(t, text("kuehlschrnak")).Corrected, "kühlschrank")
	})
	t.Run("french", func(t *testing.T) {
		s := shopIn(t, open, "french", map[int]string{1: "L'Oréal", 2: "Loreal", 3: "D'une pièce", 4: "Pâte", 5: "Pâté"})
		s.wantFoundAsTyped(t, map[string]string{
			"loreal": "all 1 2", "lor*": "all 1 2", "l'oréal": "all 1 2", "oreal": "all 1", "dun": "all", "pâté": "all 5>4", "pate": "all 4 5",
		})
	})
	t.Run("swedish", func(t *testing.T) {
		s := shopIn(t, open, "swedish", map[int]string{1: "Säng", 2: "Sång", 3: "Sången", 4: "Trådlös", 5: "Trådlöst"})
		s.wantFoundAsTyped(t, map[string]string{"sång": "all 2>3>1", "säng": "all 1>2>3", "sang": "all 1 2 3", "trådlösa": "all 4 5", "trådlöst": "all 5>4"})
		wantSame(t, "q", described(s.find(t, searchbox.Request{Text: "trådlöst"}), ""), "4 5")
	})
}

// shopIn returns a shop in a language, with the names of its products by id.
func shopIn(t *testing.T, open Open, language string, names map[int]string) *shop {
	t.Helper()
	var all []product
	for id, name := range names {
		all = append(all, product{ID: id, Name: name})
	}
	const sections = "access: prepared\ntext: {language: %s, fields: {name: 3, secret: 2, description: 1}, synonyms: [[座机, 电话], [stuhl, sessel]]}\n"
	return newShop(t, open, fmt.Sprintf(sections, language), all)
}

// wantFoundAsTyped is wantFound without corrections, and also for a restricted reader.
func (s *shop) wantFoundAsTyped(t *testing.T, texts map[string]string) {
	t.Helper()
	for _, restriction := range []*query.Restriction{nil, {Visible: func(path string) bool { return path != "secret" }}} {
		for typedText, want := range texts {
			r := text(typedText)
			r.Restriction, r.SinglePage = restriction, true
			answer := s.find(t, r)
			wantSame(t, fmt.Sprintf("%s, restricted: %t", typedText, restriction != nil), described(answer, want)+answer.Corrected, want)
		}
	}
}
