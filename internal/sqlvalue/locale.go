package sqlvalue

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/text/language"

	"github.com/lanternist/lanternist/internal/row"
)

// keywords translates the names and values of ICU's older form, "de@collation=phonebook", to those of a language tag.
var keywords = map[string]string{
	"collation": "co", "colstrength": "ks", "colnumeric": "kn", "colcaselevel": "kc", "colbackwards": "kb", "colalternate": "ka",
	"colnormalization": "kk", "colcasefirst": "kf", "colreorder": "kr",
	"primary": "level1", "secondary": "level2", "tertiary": "level3", "quaternary": "level4", "identical": "identic",
	"yes": "true", "no": "false", "non-ignorable": "noignore", "phonebook": "phonebk", "traditional": "trad", "dictionary": "dict",
}

// tagOf returns the language tag for a locale of ICU or of the C library.
func tagOf(c row.Collation) (language.Tag, error) {
	if c.Tailored {
		return language.Und, fmt.Errorf("the collation %s has rules of its own, which are not supported", c.Locale)
	}
	name, options, _ := strings.Cut(strings.ToLower(c.Locale), "@")
	name, _, _ = strings.Cut(name, ".") // the encoding
	if name == "" || name == "root" {
		name = "und"
	}
	if c.ICU && options != "" {
		parts := strings.FieldsFunc(options, func(r rune) bool { return r == ';' || r == '=' })
		for i, part := range parts {
			parts[i] = cmp.Or(keywords[part], part)
		}
		name += "-u-" + strings.Join(parts, "-")
	}
	tag, err := language.Parse(name)
	if err != nil {
		return language.Und, fmt.Errorf("the collation %s is not known", c.Locale)
	}
	// Postgres writes "kn-true" as "kn", which the library does not read.
	subtags := strings.Split(tag.String(), "-")
	for _, key := range []string{"kn", "kc", "kb", "kk"} {
		for i := 2; i < len(subtags); i++ {
			if subtags[i] == key && (i+1 == len(subtags) || len(subtags[i+1]) <= 2) {
				subtags[i] += "-true"
			}
		}
	}
	name = strings.Join(subtags, "-")
	if name == "bs" {
		name += "-Latn"
	}
	for from, to := range substitutes {
		if rest, ok := strings.CutPrefix(name+"-", from+"-"); ok {
			name = strings.TrimSuffix(to+"-"+rest, "-")
		}
	}
	if name == "fr-CA" { // the library lacks this default: the last accent counts most
		name += "-u-kb-true"
	}
	return language.Make(name), nil
}

// substitutes has, for languages whose alphabet the library lacks, one that has the same alphabet.
var substitutes = map[string]string{"nb": "nn", "no": "nn", "bs-Latn": "hr", "bs-BA": "hr", "sr-Latn": "hr"}

// The languages in which the order of ICU 72 differs from that of the library.
var (
	otherLetters = strings.Fields("az br bs ee fi fy gl hu ja ku lv mk mt sr tk uz wo")
	ownScript    = strings.Fields("ar as be bg bn el fa gu he hi hr kk kn ko ky ml mn mr ne or pa ps ru si ta te th ug uk ur yi zh")
)

// libcDifferences has, by language, how the order of glibc 2.36 differs from that of the library.
var libcDifferences = map[string]string{
	"uk": "punctuation and upper case have another place", "ko": "punctuation and upper case have another place",
	"zh": "Latin letters come first here, and glibc begins with Chinese", "cs": "digits and punctuation have another place",
}

func languageOf(c row.Collation) string {
	return strings.ToLower(c.Locale[:strings.IndexAny(c.Locale+".", "-_@.")])
}

// KnownDifference returns a message if the library and Postgres sort the collation's language differently, and otherwise "".
func KnownDifference(c row.Collation) string {
	name := languageOf(c)
	switch libc := libcDifferences[name]; {
	case !c.ICU && libc != "":
		return libc
	case slices.Contains(otherLetters, name), c.ICU && strings.Contains(strings.ToLower(c.Locale), "posix"):
		return "some letters, or upper and lower case, have another place"
	case slices.Contains(ownScript, name):
		return "Latin letters come first here, and ICU begins with the language's own script"
	}
	return ""
}

// isUpperFirst reports whether a collation puts upper case before lower case. tag is its tagOf.
func isUpperFirst(c row.Collation, tag language.Tag) bool {
	if c.ICU {
		return slices.Contains([]string{"da", "mt"}, languageOf(c)) && tag.TypeForKey("kf")+tag.TypeForKey("ks") == ""
	}
	locale, _, _ := strings.Cut(c.Locale, ".")
	return slices.Contains([]string{"da", "nb", "tr"}, languageOf(c)) || locale == "en_CA" || locale == "fr_CA"
}
