package views

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/yamlfile"
	"github.com/lanternist/lanternist/views/words"
)

// PostgresOptions is a view's postgres section.
type PostgresOptions struct {
	// Indexes are the indexes of the view's table in addition to the standard ones. Each is a list of fields by their
	// paths.
	Indexes [][]string
	// Language is the language for stemming words, so that "shoe" finds "shoes"; "" if words are not stemmed.
	Language string `json:",omitempty"` // the view's hash contains this section as JSON
}

// postgresIndexesMax bounds the indexes that a view may name: each makes every write slower.
const postgresIndexesMax = 8

type postgresDef struct {
	indexes  [][]word
	language string
}

// Postgres returns the view's postgres section; nil if it has none.
func (v *View) Postgres() *PostgresOptions { return v.postgres }

// reindexes reports whether the hashes of two views differ only by postgres.indexes.
func (v *View) reindexes(earlier *View) bool {
	without := func(v View) string {
		if v.def.searched() {
			v.postgres = &PostgresOptions{Language: cmp.Or(v.postgres, &PostgresOptions{}).Language}
		}
		return hashOf(&v, v.def)
	}
	return !reflect.DeepEqual(v.postgres, earlier.postgres) && without(*v) == without(*earlier)
}

// postgres reads the postgres section. Empty means defaults.
func (p *parser) postgres(n *yaml.Node) *postgresDef {
	def := &postgresDef{}
	if yamlfile.IsNull(n) {
		return def
	}
	p.Pairs(n, "postgres", []string{"indexes", "language"}, func(key, value *yaml.Node) {
		if key.Value == "language" {
			def.language = p.language(value)
			return
		}
		def.indexes = p.postgresIndexes(value)
	})
	return def
}

func (p *parser) postgresIndexes(n *yaml.Node) (indexes [][]word) {
	if n.Kind != yaml.SequenceNode {
		p.fail(n, "indexes must be a list, such as [total, [status, placed_at]]")
		return nil
	}
	if len(n.Content) > postgresIndexesMax {
		p.fail(n, "a view may have up to %d indexes of its own, and has %d", postgresIndexesMax, len(n.Content))
	}
	for _, item := range yamlfile.Items(n) {
		indexes = append(indexes, p.words(item, "indexes"))
	}
	return indexes
}

// language reads the name of a language that has a stemmer.
func (p *parser) language(n *yaml.Node) string {
	if _, ok := words.Stemmer(n.Value); !ok || n.Kind != yaml.ScalarNode || n.Value == "" {
		p.fail(n, "language must be one of %s; leave it out if words are not to be stemmed%s",
			strings.Join(words.Languages(), ", "), suggestion(n.Value, words.Languages()))
		return ""
	}
	return n.Value
}

// postgres compiles the postgres section: every field of an index must be one that the table has a column for.
func (c *compiler) postgres(def *postgresDef) {
	c.made.postgres = &PostgresOptions{Language: def.language}
	paths := scalarPaths(nil, c.made.fields, false)
	for _, words := range def.indexes {
		var index []string
		for _, w := range words {
			switch many, known := paths[w.text]; {
			case !known:
				c.failf(w.line, "index %q: the document has no such field with one value%s", w.text, suggestion(w.text, fieldPaths(paths)))
			case many && len(words) > 1:
				c.failf(w.line, "index %q: a field inside a list needs a separate index: write [%s] apart from the others", w.text, w.text)
			}
			index = append(index, w.text)
		}
		c.made.postgres.Indexes = append(c.made.postgres.Indexes, index)
	}
}

// scalarPaths adds the paths of all fields that are not objects. The value is true for lists and for fields inside a
// list.
func scalarPaths(paths map[string]bool, fields []Field, many bool) map[string]bool {
	if paths == nil {
		paths = map[string]bool{}
	}
	for _, f := range fields {
		if len(f.Children) > 0 {
			scalarPaths(paths, f.Children, many || f.Many)
			continue
		}
		paths[f.Path] = many || f.Many
	}
	return paths
}

func fieldPaths(paths map[string]bool) []string {
	names := make([]string, 0, len(paths))
	for path := range paths {
		names = append(names, path)
	}
	slices.Sort(names)
	return names
}
