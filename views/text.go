package views

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/yamlfile"
	"github.com/lanternist/lanternist/views/words"
)

// textDef is the text section.
type textDef struct {
	line     int
	language string
	boost    word
	fields   []weightDef // nil: all texts and keywords
}

type weightDef struct {
	path   word
	weight int
}

// Text returns how the words of documents are analyzed in a new generation; nil if the view has no text section.
func (v *View) Text() *words.Settings { return v.text }

// textSection reads the text section. Empty means defaults.
func (p *parser) textSection(def *Definition, key, n *yaml.Node) {
	def.text = &textDef{line: key.Line}
	if yamlfile.IsNull(n) {
		return
	}
	p.Pairs(n, "text", []string{"language", "fields", "synonyms", "shared_statistics", "boost"}, func(key, value *yaml.Node) {
		switch key.Value {
		case "language":
			def.text.language = p.language(value)
		case "fields":
			def.text.fields = p.weights(value)
		case "synonyms":
			def.tuning.Synonyms = p.synonyms(value)
		case "boost":
			if !yamlfile.IsText(value) || value.Value == "" {
				p.fail(value, "text.boost must be the name of a number, such as sold")
				return
			}
			def.text.boost, def.tuning.Boost = word{value.Value, value.Line}, value.Value
		case "shared_statistics":
			def.tuning.SharedStatistics = p.boolean(value, "text.shared_statistics")
		}
	})
}

// weights reads a mapping of fields to their weights, or a list of fields.
func (p *parser) weights(n *yaml.Node) (list []weightDef) {
	if n.Kind != yaml.MappingNode {
		for _, path := range p.words(n, "text.fields") {
			if !slices.ContainsFunc(list, func(w weightDef) bool { return w.path.text == path.text }) && path.text != "" {
				list = append(list, weightDef{path, 1})
			}
		}
		return list
	}
	if len(n.Content) == 0 {
		p.fail(n, "text.fields is empty; leave it out to search all texts and keywords")
	}
	p.Pairs(n, "text.fields", nil, func(key, value *yaml.Node) {
		weight := 1
		if !yamlfile.IsNull(value) {
			weight = p.whole(value, "text.fields: the weight of "+quoteName(key.Value), words.WeightMax)
		}
		list = append(list, weightDef{word{key.Value, key.Line}, weight})
	})
	return list
}

// whole reads an integer between 1 and most.
func (p *parser) whole(n *yaml.Node, what string, most int) int {
	number, err := strconv.Atoi(n.Value)
	if n.Kind != yaml.ScalarNode || err != nil || number < 1 || number > most {
		p.fail(n, "%s must be a whole number from 1 to %d", what, most)
		return 1
	}
	return number
}

// text compiles the text section.
func (c *compiler) text(def *textDef) {
	if !c.def.searched() {
		c.failf(def.line, "text has no effect in a view that cannot be searched; add search: {}, or remove it")
		return
	}
	if own := c.def.postgres; own != nil && own.language != "" {
		c.failf(def.line, "text and postgres.language both decide how words are found; move the language to text.language")
	}
	settings := &words.Settings{Format: words.Format, Language: def.language}
	for _, w := range def.fields {
		if c.searchable(w.path) {
			settings.Fields = append(settings.Fields, words.Field{Path: w.path.text, Weight: w.weight})
		}
	}
	if def.fields == nil {
		if settings.Fields = c.textFields(nil, c.made.fields); len(settings.Fields) == 0 {
			c.failf(def.line, "text: the document has no text or keyword; name the searched fields in text.fields")
		}
	}
	slices.SortStableFunc(settings.Fields, func(a, b words.Field) int { return b.Weight - a.Weight })
	for _, f := range settings.Fields {
		c.refuseAnalyzers(def.line, f.Path)
	}
	if def.boost.text != "" {
		c.checkBoost(def.boost)
	}
	c.reserveName(def.line, "text")
	c.made.text = settings
}

var (
	// numberTypes are the types of Elasticsearch that have numbers, and numberClasses the classes that are indexed so.
	numberTypes   = []string{"byte", "short", "integer", "long", "unsigned_long", "half_float", "float", "double", "scaled_float"}
	numberClasses = []row.Class{row.Int, row.Float, row.Numeric, row.Money}
)

// checkBoost reports a problem unless a path names one indexed number of each document.
func (c *compiler) checkBoost(path word) {
	f := c.scalarField("text.boost", path)
	if f == nil {
		return
	}
	as, mapping := c.indexedAs(f), c.mappingOf(f.Path)
	isNumber := slices.Contains(numberTypes, as) || as == "" && slices.Contains(numberClasses, f.Type.Class)
	switch {
	case scalarPaths(nil, c.made.fields, false)[f.Path] || f.Type.Class == row.Array:
		c.failf(path.line, "text.boost: %q is in a list; add a field with its min, max or sum to the view, and name that", path.text)
	case !isNumber || mapping["index"] == false || mapping["doc_values"] == false:
		c.failf(path.line, "text.boost: %q is not indexed as a number; name one such as the sales", path.text)
	}
}

// reserveName reports a field with the name under which Elasticsearch stores what a section needs.
func (c *compiler) reserveName(line int, section string) {
	if c.def.search != nil && fieldAt(c.made.fields, preparedField) != nil {
		c.failf(line, "%s: the search index needs the name of field %q; give the field another one", section, preparedField)
	}
}

// searchable reports whether text.fields can name a path. If not, that is a problem.
func (c *compiler) searchable(path word) bool {
	f := c.scalarField("text.fields", path)
	if f == nil {
		return false
	}
	if t := f.Type.Element(); !c.hasWords(f) && t.Class != row.Int && t.Class != row.String {
		c.failf(path.line, "text.fields: %q is of the type %s, which has no words; convert it with cel, or leave it out", path.text, t.Name)
		return false
	}
	return true
}

// scalarField returns the field at a path, unless it is an object. After a problem it returns nil.
func (c *compiler) scalarField(section string, path word) *Field {
	f := fieldAt(c.made.fields, path.text)
	switch {
	case f == nil:
		c.failf(path.line, "%s: the document has no field %q%s", section, path.text,
			suggestion(path.text, fieldPaths(scalarPaths(nil, c.made.fields, false))))
	case len(f.Children) > 0:
		c.failf(path.line, "%s: %q is an object; name a field of it, such as %s", section, path.text, f.Children[0].Path)
	default:
		return f
	}
	return nil
}

// textFields adds the fields that are indexed as texts or keywords.
func (c *compiler) textFields(list []words.Field, fields []Field) []words.Field {
	for i := range fields {
		f := &fields[i]
		mapping := c.mappingOf(f.Path)
		switch {
		case mapping["enabled"] == false || mapping["index"] == false:
		case len(f.Children) > 0:
			if as := c.indexedAs(f); as == "" || as == "object" || as == "nested" {
				list = c.textFields(list, f.Children)
			}
		case c.hasWords(f):
			list = append(list, words.Field{Path: f.Path, Weight: 1})
		}
	}
	return list
}

var (
	// wordTypes are the types of Elasticsearch that have words.
	wordTypes = []string{"string", "text", "match_only_text", "search_as_you_type", "keyword", "constant_keyword", "wildcard"}
	// wordlessClasses are the classes of columns that are indexed as another type, or not at all.
	wordlessClasses = []row.Class{
		row.Bool, row.Int, row.Float, row.Numeric, row.Money, row.Date, row.Timestamp, row.TimestampTZ,
		row.JSON, row.Point, row.Vector, row.HStore, row.Geometry, row.Bytea,
	}
)

// hasWords reports whether a scalar is indexed as a text or a keyword.
func (c *compiler) hasWords(f *Field) bool {
	if as := c.indexedAs(f); as != "" {
		return slices.Contains(wordTypes, as)
	}
	return !slices.Contains(wordlessClasses, f.Type.Element().Class)
}

// indexedAs returns the type that a mapping or as gives a field, or "".
func (c *compiler) indexedAs(f *Field) string {
	if as, ok := c.mappingOf(f.Path)["type"].(string); ok {
		return as
	}
	return f.As
}

// mappingOf returns the options that search.mappings has for a path.
func (c *compiler) mappingOf(path string) map[string]any {
	options := map[string]any{}
	if c.def.search != nil {
		for _, entry := range mappingsAt(c.def.search.options.Mappings, path) {
			maps.Copy(options, entry)
		}
	}
	return options
}

// refuseAnalyzers reports the options of a searched field that the text section would make ineffective.
func (c *compiler) refuseAnalyzers(line int, path string) {
	for _, option := range []string{"analyzer", "search_analyzer", "search_quote_analyzer"} {
		if c.mappingOf(path)[option] != nil {
			c.failf(line, "text: searches would ignore the %s in the mapping of %q; remove it, or the text section", option, path)
		}
	}
}

// text adds the text section. Weights stand on one line, because their order is part of the hash.
func (o *outliner) text(settings *words.Settings) {
	o.add("text", "yes")
	if settings.Language != "" {
		o.add("text.language", settings.Language)
	}
	fields := make([]string, len(settings.Fields))
	for i, f := range settings.Fields {
		fields[i] = f.Path + ": " + strconv.Itoa(f.Weight)
	}
	o.add("text.fields", strings.Join(fields, ", "))
}
