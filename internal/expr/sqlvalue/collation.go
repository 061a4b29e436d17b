package sqlvalue

import (
	"cmp"
	"fmt"
	"strings"
	"sync"

	"golang.org/x/text/collate"
	"golang.org/x/text/language"

	"github.com/lanternist/lanternist/row"
)

const collationVersion = "CLDR " + collate.CLDRVersion

// collation orders texts by the rules of a locale. It is safe for concurrent use.
type collation struct {
	name          string
	deterministic bool // bytes decide between texts that the rules find equal
	collators     sync.Pool
}

// collator is not safe for concurrent use.
type collator struct {
	*collate.Collator
	buffer collate.Buffer
}

// collations has each *collation by its name, so that equal orders are equal in Go.
var collations sync.Map

func collationOf(tag language.Tag, deterministic bool) *collation {
	name := tag.String() + " " + collationVersion
	if !deterministic {
		name += " nondeterministic"
	}
	if c, ok := collations.Load(name); ok {
		return c.(*collation)
	}
	made := &collation{name: name, deterministic: deterministic}
	made.collators.New = func() any { return &collator{Collator: collate.New(tag)} }
	c, _ := collations.LoadOrStore(name, made)
	return c.(*collation)
}

// orderingCollation returns the collation for a column's, or the reason why the library cannot order as it does.
func orderingCollation(c row.Collation) (*collation, error) {
	tag, err := tagOf(c)
	if err != nil {
		return nil, err
	}
	for _, key := range []string{"kf", "kr", "kv"} {
		if value := tag.TypeForKey(key); value != "" && value != "false" && value != "lower" {
			return nil, fmt.Errorf("the option %s of the collation %s is not supported", key, c.Locale)
		}
	}
	return collationOf(tag, !c.Nondeterministic), nil
}

// appendKey appends the key of a text. No key is a prefix of another one.
func (c *collation) appendKey(dst, text []byte) []byte {
	own := c.collators.Get().(*collator)
	dst = appendBytesKey(dst, own.Key(&own.buffer, text))
	own.buffer.Reset()
	c.collators.Put(own)
	if c.deterministic {
		return appendBytesKey(dst, text)
	}
	return dst
}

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
	return language.Make(strings.Join(subtags, "-")), nil
}
