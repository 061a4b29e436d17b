package views

import (
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/yamlfile"
)

// accessPrepared is an access section without rules. The sinks store the view as if it had some. Source has it in place
// of the rules, so that a stored definition compiles to the same hash.
const accessPrepared = "prepared"

// preparedField is the object in which Elasticsearch stores the id of each document of a prepared view, and the terms of
// a view with a text section.
const preparedField = "_lanternist"

// Prepared reports whether the sinks store the data that searches of end users need. It is true if the view can be
// searched and has an access section, regardless of its rules.
func (v *View) Prepared() bool { return v.prepared }

// searched reports whether a sink answers searches of the view.
func (d *Definition) searched() bool { return d.search != nil || d.postgres != nil }

// prepared is View.Prepared.
func (d *Definition) prepared() bool { return d.access != nil && d.searched() }

// access reads the access section.
func (p *parser) access(def *Definition, key, value *yaml.Node) {
	def.access = &word{key.Value, key.Line}
	if value.Kind != yaml.ScalarNode || value.Value != accessPrepared {
		def.rules = p.rules(value)
	}
}

// withPrepared returns a mapping with "access: prepared" as its last key. It does not change n.
func withPrepared(n *yaml.Node) *yaml.Node {
	longer := *n
	longer.Content = slices.Concat(n.Content, []*yaml.Node{
		{Kind: yaml.ScalarNode, Tag: "!!str", Value: "access"}, {Kind: yaml.ScalarNode, Tag: "!!str", Value: accessPrepared},
	})
	return &longer
}

// preparedSearch refuses what would let the search of an end user match the values of a hidden field.
func (c *compiler) preparedSearch() {
	if !c.def.prepared() || c.def.search == nil {
		return
	}
	line := c.def.access.line
	for _, path := range pathsOf(c.made.fields) {
		switch {
		case path == preparedField:
			c.failf(line, "access: the search index needs the name of field %q; give the field another one", path)
		case strings.ContainsAny(path[strings.LastIndexByte(path, '.')+1:], "*^"):
			c.failf(line, "access: Elasticsearch reads the name of field %q as a pattern, which could match a hidden field; rename it without * and ^", path)
		}
	}
	section := yamlfile.Find(c.def.node, "search")
	c.refuseDynamic("search.dynamic", yamlfile.Find(section, "dynamic"))
	c.preparedMappings("", yamlfile.Find(section, "mappings"))
}

// preparedMappings checks the entries of search.mappings, of their properties or of their fields.
func (c *compiler) preparedMappings(prefix string, n *yaml.Node) {
	if n == nil || n.Kind != yaml.MappingNode {
		return
	}
	for i := 0; i+1 < len(n.Content); i += 2 {
		path, line, entry := prefix+n.Content[i].Value, n.Content[i].Line, yamlfile.Resolve(n.Content[i+1])
		as := yamlfile.Find(entry, "type")
		found := map[string]bool{
			"copy_to": yamlfile.Find(entry, "copy_to") != nil, "script": yamlfile.Find(entry, "script") != nil,
			"type: alias": as != nil && as.Value == "alias", "* or ^": strings.ContainsAny(n.Content[i].Value, "*^"),
		}
		for _, option := range slices.Sorted(maps.Keys(found)) {
			if found[option] {
				c.failf(line, "the mapping of %q has %s, which could let end users search a hidden field; "+
					"remove it, or compute the field with cel", path, option)
			}
		}
		c.refuseDynamic("dynamic in the mapping of "+quoteName(path), yamlfile.Find(entry, "dynamic"))
		c.preparedMappings(path+".", yamlfile.Find(entry, "properties"))
		c.preparedMappings(path+".", yamlfile.Find(entry, "fields"))
	}
}

// refuseDynamic reports a value of dynamic with which Elasticsearch adds fields. n may be nil.
func (c *compiler) refuseDynamic(what string, n *yaml.Node) {
	if n != nil && (strings.EqualFold(n.Value, "true") || strings.EqualFold(n.Value, "runtime")) {
		c.failf(n.Line, "%s is %s, so the documents of one end user would add fields for all; "+
			"remove it, and use as: flattened for a json field", what, n.Value)
	}
}
