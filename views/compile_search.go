package views

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/yamlfile"
)

// searchReserved are Elasticsearch's metadata fields. It refuses an index in which a field of the document has one of
// these names. Objects inside the document may use them.
var searchReserved = []string{
	"_data_stream_timestamp", "_doc_count", "_field_names", "_id", "_ignored", "_ignored_source", "_index", "_nested_path",
	"_routing", "_seq_no", "_source", "_tier", "_version",
}

// searchTypes are the types that a field can be given with `as` or in search.mappings: those of Elasticsearch and its
// plugins, those of OpenSearch, and the two that Lanternist adds, string and none. A type that is not listed and
// resembles none of them is passed on.
var searchTypes = []string{
	"string", "none",
	"aggregate_metric_double", "alias", "annotated_text", "binary", "boolean", "byte", "completion", "constant_keyword", "counted_keyword",
	"date", "date_nanos", "date_range", "dense_vector", "double", "double_range", "exponential_histogram", "flat_object", "flattened",
	"float", "float_range", "geo_point", "geo_shape", "half_float", "histogram", "icu_collation_keyword", "integer", "integer_range",
	"ip", "ip_range", "join", "keyword", "knn_vector", "long", "long_range", "match_only_text", "murmur3", "nested", "object",
	"passthrough", "pattern_text", "percolator", "point", "rank_feature", "rank_features", "rank_vectors", "scaled_float",
	"search_as_you_type", "semantic", "semantic_text", "shape", "short", "sparse_vector", "text", "token_count", "unsigned_long",
	"version", "wildcard", "xy_point", "xy_shape",
}

// indexType returns the search type that a value of `as` names. Sinks index SQL's numeric as a double; the Postgres
// sink keeps it exact.
func indexType(as string) string {
	if as == "numeric" || as == "decimal" {
		return "double"
	}
	return as
}

// searchFields reports the fields that Elasticsearch would refuse.
func (c *compiler) searchFields() {
	names := map[string]bool{}
	for _, f := range c.def.fields {
		names[f.name.text] = true
	}
	for _, f := range c.def.fields {
		if f.hidden {
			continue
		}
		example := UnreservedName(f.name.text, names)
		if f.kind == columnField && f.column.text == f.name.text {
			example += ": {column: " + f.name.text + "}"
		}
		c.searchName(f.name, example)
	}
	c.searchTypesOf(c.def.fields)
	if len(c.def.search.options.Mappings) > 0 {
		c.searchMappings(yamlfile.Find(yamlfile.Find(c.def.node, "search"), "mappings"), true)
	}
}

func (c *compiler) searchName(name word, example string) {
	switch {
	case slices.Contains(searchReserved, name.text):
		c.failf(name.line, "field %q: Elasticsearch reserves this name; give the field another one, such as %s", name.text, example)
	case strings.TrimSpace(name.text) == "":
		c.failf(name.line, "field %q: Elasticsearch does not accept a name that only has blanks; give the field another one", name.text)
	}
}

// IsReservedName reports whether Elasticsearch refuses a top-level field of that name.
func IsReservedName(name string) bool { return slices.Contains(searchReserved, name) }

// UnreservedName returns a name that a field with a reserved name can have instead: "id" for "_id", or "doc_id" when
// there is an id.
func UnreservedName(name string, taken map[string]bool) string {
	if free := strings.TrimLeft(name, "_"); !taken[free] {
		return free
	}
	return "doc" + name
}

// searchTypesOf checks the types of fields and of those of joined objects.
func (c *compiler) searchTypesOf(fields []*fieldDef) {
	for _, f := range fields {
		if f.as != "" {
			c.searchType(f.name, f.as)
		}
		if f.join != nil {
			c.searchTypesOf(f.join.fields)
		}
	}
}

func (c *compiler) searchType(name word, as string) {
	if slices.Contains(searchTypes, as) {
		return
	}
	if near, ok := diag.Nearest(as, searchTypes); ok {
		c.failf(name.line, "field %q: Elasticsearch has no type %q; did you mean %q?", name.text, as, near)
	}
}

// searchMappings checks the view's own mappings. Names are reserved in the document only, not in its objects.
func (c *compiler) searchMappings(n *yaml.Node, top bool) {
	if n == nil || n.Kind != yaml.MappingNode {
		return
	}
	for i := 0; i+1 < len(n.Content); i += 2 {
		name, entry := word{n.Content[i].Value, n.Content[i].Line}, yamlfile.Resolve(n.Content[i+1])
		if top && !slices.ContainsFunc(c.def.fields, func(f *fieldDef) bool { return f.name.text == name.text }) {
			c.searchName(name, UnreservedName(name.text, nil))
		}
		if as := yamlfile.Find(entry, "type"); as != nil && as.Kind == yaml.ScalarNode {
			c.searchType(word{name.text, as.Line}, as.Value)
		}
		c.searchMappings(yamlfile.Find(entry, "properties"), false)
		c.searchMappings(yamlfile.Find(entry, "fields"), false)
	}
}
