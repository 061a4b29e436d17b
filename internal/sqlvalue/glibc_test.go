package sqlvalue

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/testplan"
)

// commonLocales has much used locales of glibc, each with letters of its language besides those of English.
var commonLocales = map[string]string{
	"en_US": "éï", "en_GB": "é", "en_CA": "éè", "de_DE": "äöüß", "fr_FR": "àâçéèêëîïôùû", "fr_CA": "àâçéèêëîïôùû", "es_ES": "áéíñóúü",
	"pt_BR": "áàâãçéêíóôõú", "it_IT": "àèéìòù", "nl_NL": "éëï", "pl_PL": "ąćęłńóśźż", "cs_CZ": "áčďéěíňóřšťúůýž", "sv_SE": "åäöé",
	"da_DK": "æøåé", "nb_NO": "æøåé", "tr_TR": "çğıİöşü", "ru_RU": "абвеёжийья", "uk_UA": "агґеєиіїйь", "ja_JP": "あかがアカ日本語", "zh_CN": "北京上海中文", "ko_KR": "가나다한국",
}

// In the locales ownPunctuation, texts that differOnlyInSpelling can swap places, as the manual says.
var ownPunctuation = strings.Fields("da_DK es_ES fr_CA nb_NO pl_PL sv_SE tr_TR")

// differOnlyInSpelling reports whether two texts differ in punctuation or in the letter "aa", and else at most in case or accents.
func differOnlyInSpelling(a, b string) bool {
	plain := strings.NewReplacer(" ", "", "-", "", ".", "", "'", "", "aa", "å", "é", "e")
	a, b = strings.ToLower(a), strings.ToLower(b)
	return plain.Replace(a) == plain.Replace(b) && (a != b || strings.Contains(a, "aa"))
}

// Postgres calls strcoll, as sort does. Either the orders agree, or check warns of the locale.
func TestOrdersOfCommonLocales(t *testing.T) {
	testplan.Subject(t, "views/documents")
	for name, letters := range commonLocales {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			typ := row.Type{Name: "text", Class: row.String, Collation: row.Collation{Locale: name + ".UTF-8"}}
			order, err := OrderOf(&typ)
			if err != nil {
				t.Fatal(err)
			}
			var misplaced [][]string
			sorted := sortedByGlibc(t, name, wordsOf(letters))
			for i := 1; i < len(sorted); i++ {
				isListed := slices.Contains(ownPunctuation, name) && differOnlyInSpelling(sorted[i-1], sorted[i])
				if order.Compare([]byte(sorted[i-1]), []byte(sorted[i])) > 0 && !isListed {
					misplaced = append(misplaced, sorted[i-1:i+1])
				}
			}
			if warning := KnownDifference(typ.Collation); warning == "" && misplaced != nil {
				t.Errorf("without a warning, %d neighbours are in another order, such as %q", len(misplaced), misplaced[:min(len(misplaced), 12)])
			} else {
				t.Logf("the warning is %q, for %d neighbours such as %q", warning, len(misplaced), misplaced[:min(len(misplaced), 6)])
			}
		})
	}
}

// All codes of up to five characters have the order of strcoll.
func TestOrderOfCodes(t *testing.T) {
	testplan.Subject(t, "views/documents")
	t.Parallel()
	codes := []string{""}
	for i := 0; len([]rune(codes[i])) < 5; i++ {
		for _, r := range "aAé12- $" {
			codes = append(codes, codes[i]+string(r))
		}
	}
	order, err := OrderOf(&row.Type{Name: "text", Class: row.String, Collation: row.Collation{Locale: "en_US.UTF-8"}})
	if err != nil {
		t.Fatal(err)
	}
	sorted := sortedByGlibc(t, "en_US", codes)
	for i := 1; i < len(sorted); i++ {
		if order.Compare([]byte(sorted[i-1]), []byte(sorted[i])) >= 0 {
			t.Fatalf("glibc puts %q before %q", sorted[i-1], sorted[i])
		}
	}
}

// wordsOf returns all words of up to two characters, and as many longer ones.
func wordsOf(letters string) (words []string) {
	letters += "abcdefghijklmnopqrstuvwxyz"
	characters := strings.Split(letters+strings.ToUpper(letters)+"19 -.'", "")
	words = []string{"data analyse", "data base", "dataa", "Aabenraa", "Århus", "Zealand"}
	for i, a := range characters {
		for j, b := range append(characters, "") {
			words = append(words, a+b, a+b+characters[(i+j)%len(characters)])
		}
	}
	return words
}

func sortedByGlibc(t *testing.T, locale string, words []string) []string {
	dir := t.TempDir()
	if out, err := exec.Command("localedef", "-i", locale, "-f", "UTF-8", filepath.Join(dir, locale+".UTF-8")).CombinedOutput(); err != nil {
		t.Fatalf("localedef: %v: %s", err, out)
	}
	sort := exec.Command("sort")
	sort.Env, sort.Stdin = []string{"LOCPATH=" + dir, "LC_ALL=" + locale + ".UTF-8"}, strings.NewReader(strings.Join(words, "\n"))
	out, err := sort.Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSuffix(string(out), "\n"), "\n")
}
