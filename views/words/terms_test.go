package words

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

// Indexes store these forms. A change of one needs a new format.
func TestWords(t *testing.T) {
	for _, c := range [][3]string{
		{"", "Café CAFE\u0301 ｃａｆｅ", "cafe cafe cafe"},
		{"", "Straße ẞ Øre Łódź Ærø œuvre İstanbul ılık", "strasse ss ore lodz aero oeuvre istanbul ilik"},
		{"", "ΟΔΟΣ οδός", "οδοσ οδοσ"},
		{"", "йод ёлка が か\u3099 한국", "йод елка が が 한국"},
		{"", "ﬁne Schiff\u00adfahrt 10\u202f000 ❤\ufe0f", "fine schifffahrt 10000 ❤"},
		{"", "don’t l'été", "don't l'ete"},
		{"", "ไทย", "ไท ทย"},
		{"", "Dr.Martens® 3.14 AB_1042 _x_ İ.İ team:a Hawaiʻi™", "dr martens 3.14 ab 1042 x i i team a hawaii"},
		{"", "قَهْوَة שָׁלוֹם", "قهوه שלום"},
		{"english", "Running women’s shoes", "running/run women shoes/shoe"},
		{"french", "L’été qu'il", "ete il"},
		{"italian", "dell'università", "universita/univers"},
	} {
		var got []string
		for word := range (&Settings{Language: c[0]}).Analyzer().Words(c[1]) {
			if got = append(got, word.Spelling); word.Term != word.Spelling {
				got[len(got)-1] += "/" + word.Term
			}
		}
		if strings.Join(got, " ") != c[2] {
			t.Errorf("%s %q: got %q, want %q", c[0], c[1], got, c[2])
		}
	}
}

func TestJoined(t *testing.T) {
	for text, want := range map[string]string{
		"Wi-Fi and T-Shirts, U.S.A.":           "wifi tshirts usa",
		"Sony WH-1000XM5 3.5-inch 120×170 H&M": "wh1000xm5 3.5inch 120x170 hm and",
		"Cafe\u0301-Bar O´Reilly Hi–Fi":        "cafebar o'reilly hifi",
		"3-4 1/2 2026-01-15 a - b a--b ไท-ย":   "20260115",
		"a/b/c/d/e f-g AB-10-42":               "fg ab1042",
	} {
		var got []string
		for word := range (&Settings{}).Analyzer().Joined(text) {
			got = append(got, word.Spelling)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestAccentedFormsShareTheirTerm(t *testing.T) {
	for language, groups := range map[string][]string{
		"french":     {"doré dorée dorees", "plié pliée", "décoré décorées", "rangé rangées", "premier première"},
		"spanish":    {"decoración decoraciones", "canción canciones"},
		"portuguese": {"informação informações informacao", "ação ações", "coração corações", "confortável confortáveis", "organização organizar"},
	} {
		for _, group := range groups {
			if got := (&Settings{Language: language}).Analyzer().Terms(group); len(slices.Compact(slices.Clone(got))) != 1 {
				t.Errorf("%s: %s has the terms %q", language, group, got)
			}
		}
	}
}

func TestReaderOrdersValuesByField(t *testing.T) {
	r := NewReader(&Settings{Fields: []Field{{Path: "name", Weight: 3}, {Path: "items.sku", Weight: 1}}})
	const document = `{"items":[{"sku":["a-b",null]},{"sku":7},{"sku":"2.5kg"},{"name":"no"}],"other":{"name":"no"},"name":"Lamp \u00e9 ไทย"}`
	for range 2 {
		var got []string
		for _, value := range r.Read([]byte(document)) {
			text := fmt.Sprint(value.Field)
			for _, forms := range value.Words {
				text += forms.Spelled
			}
			got = append(got, text)
		}
		if want := "0=lamp=e=ไท=ทย 0=e 0=ไ=ท=ย 1=a=b 1=ab 1=7 1=2.5kg 1=2.5=kg"; strings.Join(got, " ") != want {
			t.Errorf("got %q, want %s", got, want)
		}
	}
}

// Each row has a text, and its terms. A bar precedes each derived value.
func TestStoredTerms(t *testing.T) {
	for _, c := range [][3]string{
		{"", "0-8044-2957-X 3-4", "0 8044 2957 x 3 4|2957x|080442957x"},
		{"", "1,5 10,000 0,750", "1.5 10.000 0.750|10000"},
		{"", "C++11 F# S9+ a+b", "c++ 11 f# s9 a b|c|f|s 9|s9+"},
		{"", "Levi’s we'll", "levi's we'll|levis"},
		{"", "手机壳 ねこ", "手 机 壳 ね こ|机'|手机 机壳 ねこ"},
		{"", "닭과", "닭과|ㄷㅏㄹㄱㄱㅗㅏ"},
		{"english", "Women's", "women"},
		{"french", "L'Oreal d'une", "oreal une|loreal"},
		{"french", "pâté", "pat|pât|pâté"},
		{"german", "Türen Türen", "tur tur|tuer|türen"},
		{"german", "\u200d®", "®|®"},
		{"hungarian", "házból", "hazbol|haz|ház|házból"},
		{"swedish", "Sa\u030angen", "sang|sång"},
	} {
		wantStored(t, c[0], c[1], c[2])
	}
}

func TestStoredTermsOfScripts(t *testing.T) {
	for _, c := range [][3]string{
		{"", "A & B＆C", "a b c|and"},
		{"german", "H&M", "h m|and|und|hm"},
		{"", "a&nbsp;b ?c=1&d=2", "a nbsp b c 1 d 2|anbsp|1d"},
		{"", "کتابی ـ قـهوة", "كتابي قهوه|قهوة"},
		{"", "۱۰٬۰۰۰ ٢٫٥ ๑๒ 𝟗", "10.000 2.5 12 9|10000"},
		{"", "گل\u200cها", "گلها|گل|ها"},
		{"", "手機", "手 机|機|手机"},
		{"", "책을", "책을|책|ㅊㅐㄱㅇㅡㄹ"},
		{"turkish", "CANTASI canta", "cantasi ca|ca|cantas"},
	} {
		wantStored(t, c[0], c[1], c[2])
	}
}

func wantStored(t *testing.T, language, text, want string) {
	t.Helper()
	var values []string
	for n, value := range NewReader(&Settings{Language: language, Fields: []Field{{Path: "a", Weight: 1}}}).Read([]byte(`{"a":"` + text + `"}`)) {
		var list []string
		for _, forms := range value.Words {
			list = append(list, forms.Term)
		}
		if values = append(values, strings.Join(list, " ")); value.Derived != (n > 0) {
			t.Errorf("%q: value %d is derived: %t", text, n, value.Derived)
		}
	}
	if got := strings.Join(values, "|"); got != want {
		t.Errorf("%q: got %q, want %q", text, got, want)
	}
}

// Each pair has a word and a form of it.
func TestFormsFindEachOther(t *testing.T) {
	for language, pairs := range map[string]string{
		"turkish": "çanta:çantası masa:masası lamba:lambası kutu:kutusu makine:makinesi elbise:elbisesi ayakkabı:ayakkabısı havlu:havlusu " +
			"tava:tavası şişe:şişesi örtü:örtüsü kitap:kitabı bardak:bardağı ağaç:ağacı kağıt:kağıdı renk:rengi saat:saati kalem:kalemi et:eti " +
			"su:suyu çanta:çantaları çanta:çantalar çanta:çantasında halı:HALISI fırça:FIRÇASI",
		"arabic": "شاي:الشاى يد:اليد بيت:والبيت ماء:بالماء طفل:للطفل سيارة:السياره",
		"":       "노트북:노트북은 의자:의자가 서울:서울로 부산:부산으로 학교:학교에서는 친구:친구들과 고양이:고양이랑 차:차를 집:집에 tv:TV는",
	} {
		a := (&Settings{Format: Format, Language: language}).Analyzer()
		termsOf := func(word string) []string {
			list := a.Terms(word)
			for _, same := range a.Variants(word).Same {
				list = append(list, same.Term)
			}
			return list
		}
		for pair := range strings.FieldsSeq(pairs) {
			word, form, _ := strings.Cut(pair, ":")
			if !slices.ContainsFunc(termsOf(word), func(term string) bool { return slices.Contains(termsOf(form), term) }) {
				t.Errorf("%s has the terms %q, and %s %q", word, termsOf(word), form, termsOf(form))
			}
		}
	}
}

func TestKoreanNounsKeepTheirEnds(t *testing.T) {
	for word := range strings.FieldsSeq("사과 포도 종이 마을 가을 국가 도로 회의 어린이날 전문가") {
		if bases := koreanBases(word); bases != nil {
			t.Errorf("%s has the bases %q", word, bases)
		}
	}
}

func TestFoldedCharactersAreFinal(t *testing.T) {
	for from, to := range plainCharacters() {
		if got := Fold(string(to)); got != string(to) {
			t.Errorf("%c becomes %c, and then %s", from, to, got)
		}
	}
}

// FuzzWords checks what the engines rely on: a token is one short text that cannot be taken for a marked one.
func FuzzWords(f *testing.F) {
	for _, text := range []string{"ﷺ ™ ½ ¨a a\u200db", strings.Repeat("é", 300), strings.Repeat("ﷺ", 100), "a\xffb \x00", "'s ’ l' ゛", "c#\ufe0f\u20e3 a+++++ 1-ไทย 1,000 ʼ ʼʼs ï ŉ", strings.Repeat("뷁", 99),
		"& &amp; ـ ـَ الـ ال\u200c\u200cه ٫ ۱ـ٬ 機\ufe00 a을 ᄀ을 ʻʻlar ŉsı ﹱ ʼlar", strings.Repeat("ŉ", 200) + "lar"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var words []Word
		for _, language := range []string{"french", "arabic", "turkish"} {
			a := (&Settings{Format: Format, Language: language}).Analyzer()
			for _, word := range slices.AppendSeq(slices.Collect(a.Words(text)), a.Joined(text)) {
				words = append(append(words, word), a.Pieces(word.Spelling)...)
				words = append(words, a.Variants(text[word.From:word.To]).Words(word.Spelling)...)
			}
		}
		for _, word := range words {
			for _, token := range []string{word.Spelling, word.Term} {
				if token == "" || len(token) > spellingBytesMax+8 || !utf8.ValidString(token) || strings.ContainsFunc(token, unicode.IsSpace) || strings.ContainsAny(token[:1], "=+\x00") {
					t.Errorf("%q has the token %q", text, token)
				}
			}
		}
	})
}
