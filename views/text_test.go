package views

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

// compileSections compiles a view of products whose sections begin on line 4.
func compileSections(sections string) (*Definition, *View, error) {
	return compileProducts("view: products\nfrom: products\nfields: {id: , name: , sku: {as: keyword}, notes: {as: none}, price: }\n" + sections + "\n")
}

func compileProducts(text string) (*Definition, *View, error) {
	defs, err := Parse("products.yaml", []byte(text))
	if err != nil {
		return nil, nil, err
	}
	if name, _ := defs[0].Embedder(); name == "small" {
		defs[0].UseModel("mini", 3)
	}
	table := &row.Schema{OID: 1, Namespace: "public", Name: "products", Width: 5, Key: []int{0}, Columns: []row.Column{
		{Name: "id", Type: row.Type{Mod: -1, Name: "integer", Class: row.Int}}, {Name: "price", Type: row.Type{Mod: -1, Name: "numeric", Class: row.Numeric}},
	}}
	for _, name := range []string{"name", "sku", "notes"} {
		table.Columns = append(table.Columns, row.Column{Name: name, Type: row.Type{Mod: -1, Name: "text", Class: row.String}})
	}
	list, err := Compile(defs, []*row.Schema{table})
	if err != nil {
		return nil, nil, err
	}
	return defs[0], list[0], nil
}

func TestTextFields(t *testing.T) {
	for sections, want := range map[string]string{
		"search: {}\ntext:": "[{name 1 false} {sku 1 false}]",
		"search: {mappings: {sku: {index: false}}}\ntext: {}":     "[{name 1 false}]",
		"postgres: {}\ntext: {fields: {notes: , id: 2, name: 5}}": "[{name 5 false} {id 2 false} {notes 1 false}]",
		"search: {}\ntext: {fields: [sku, name, sku]}":            "[{sku 1 false} {name 1 false}]",
	} {
		if _, view, err := compileSections(sections); err != nil || fmt.Sprint(view.Text().Fields) != want {
			t.Errorf("%s: got %v; want %s", sections, err, want)
		}
	}
}

func TestTuningIsNotPartOfTheDefinition(t *testing.T) {
	const embedding = "\nembedding: {embedder: small, document: '{name}'"
	_, plain, err := compileSections("search: {}\ntext:" + embedding + "}")
	if err != nil {
		t.Fatal(err)
	}
	def, tuned, err := compileSections("search: {}\ntext:\n  synonyms: [[sofa, couch], [sofa, 3 seater]]\n  shared_statistics: true\n  boost: price" + embedding + ", min_similarity: 0.3}")
	if err != nil {
		t.Fatal(err)
	}
	if plain.Hash() != tuned.Hash() || plain.Source() != tuned.Source() || !reflect.DeepEqual(plain.Outline(), tuned.Outline()) {
		t.Errorf("the definitions differ:\n%s\n%s", plain.Source(), tuned.Source())
	}
	const want = "[{text.synonyms.sofa couch false} {text.synonyms.sofa (2) 3 seater false} {text.shared_statistics true false} {text.boost price false} {embedding.min_similarity 0.3 false}]"
	if again, _, err := compileProducts(def.Text()); err != nil || fmt.Sprint(again.Tuning().Outline()) != want {
		t.Errorf("%v in\n%s", err, def.Text())
	}
	// A generation keeps its model when the configuration has another one.
	_, stored, err := compileProducts(strings.Replace(tuned.Source(), "mini", "former", 1))
	if err != nil || stored.Embedding().Model != "former" || stored.Hash() == tuned.Hash() {
		t.Errorf("a stored definition: %v", err)
	}
}

func TestTextAndEmbeddingRefused(t *testing.T) {
	const searched, embedded = "search: {}\n", "search: {}\ntext: {}\nembedding: "
	for sections, want := range map[string]string{
		"cache: {}\ntext: {}":                                       ":5: text has no effect in a view that cannot be searched",
		"postgres: {language: english}\ntext: {}":                   "move the language to text.language",
		"search: {mappings: {name: {analyzer: english}}}\ntext: {}": `would ignore the analyzer in the mapping of "name"`,
		searched + "text: {language: klingon}":                      "language must be one of",
		searched + "text: {fields: {namme: 2}}":                     `no field "namme"; did you mean "name"?`,
		searched + "text: {fields: {name: 2.5}}":                    `the weight of "name" must be a whole number from 1 to 5`,
		searched + "text: {fields: {name: 6}}":                      "from 1 to 5",
		searched + "text: {boost: pric}":                            `:5: text.boost: the document has no field "pric"; did you mean "price"?`,
		searched + "text: {boost: name}":                            `"name" is not indexed as a number`,
		searched + "text: {boost: [price]}":                         "must be the name of a number",
		searched + "text: {fields: {}}":                             "text.fields is empty",
		searched + "text: {fields: [price]}":                        `"price" is of the type numeric, which has no words`,
		searched + "text: {synonyms: [sofa, couch]}":                "must be a list of groups",
		searched + "text: {synonyms: [[sofa]]}":                     "must have 2 to 32 words or phrases, and has 1",
		searched + "text: {synonyms: [[and, '+']]}":                 `"+" has 0 words`,
		searched + "text: {synonyms: [[c++, cpp]]}":                 `"c++" would find every "c"`,
		searched + "text: {synonyms: [[null, zero]]}":               "put a word such as null in quotes",
		searched + "text: {language: English}":                      `did you mean "english"?`,
		searched + "embedding: {embedder: small, document: '{id}'}": "needs a text section",
		embedded + "{embedder: large, document: '{id}'}":            `the configuration has no embedder "large"`,
		embedded + "{embedder: small}":                              "embedding has no document",
		embedded + "{embedder: small, document: {name}}":            "must be a text in quotes",
		embedded + "{embedder: small, document: '{title}'}":         `:6: embedding.document: the document has no field "title"`,
		embedded + "{embedder: small, document: '{id}', query: x}":  "must contain {text}",
		embedded + "{min_similarity: 1}":                            "from 0 to below 1",
	} {
		if _, _, err := compileSections(sections); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", sections, err, want)
		}
	}
}
