package contracts

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/yamlfile"
)

// settings has the content of type.yaml:
//
//	description: A customer has placed an order.
//	compatibility: full               # in place of events.contracts.compatibility
//	naming_exception: the word of our payment provider   # why the name breaks the rules for names
//	deprecated: {1: "has no currency; use version 3"}
//	casts:                            # see mapping
//	  - {from: 1, to: 2, set: {currency: "'EUR'"}}
//	  - {from: 2, to: 1, drop: [currency]}
type settings struct {
	file            string
	text            []byte // as it was read
	description     string
	compatibility   Mode
	namingException string
	deprecated      map[int]placedText
	casts           []castDef
}

// placedText is a text with its line.
type placedText struct {
	text string
	line int
}

// castDef is a cast as it is declared.
type castDef struct {
	from, to int
	line     int
	set      *yaml.Node // a mapping; nil sets nothing
	drop     []placedText
}

// settingsReader reads type.yaml.
type settingsReader struct {
	*diag.List
	settings
}

// parseSettings reads type.yaml. file is its name in messages.
func (l *loader) parseSettings(file string, data []byte) settings {
	r := &settingsReader{List: &l.List, settings: settings{file: file, text: data, deprecated: map[int]placedText{}}}
	roots, mistakes := yamlfile.ReadBounded(data)
	for _, m := range mistakes {
		r.Addf(file, max(m.Line, 1), "YAML: %s", m.Text)
	}
	if len(roots) == 0 {
		return r.settings
	}
	r.members(roots[0], "type.yaml", map[string]func(*yaml.Node){
		"description":      r.text(&r.description),
		"naming_exception": r.text(&r.namingException),
		"compatibility":    r.mode,
		"deprecated":       r.deprecations,
		"casts":            r.castList,
	})
	return r.settings
}

// members passes each member of a mapping to its reader, and reports those that have none.
func (r *settingsReader) members(n *yaml.Node, what string, readers map[string]func(*yaml.Node)) {
	if n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	if n.Kind != yaml.MappingNode {
		r.Addf(r.file, n.Line, "%s must be a mapping of names to values", what)
		return
	}
	seen := map[string]bool{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		if value.Kind == yaml.AliasNode {
			value = value.Alias
		}
		read := readers[key.Value]
		switch {
		case seen[key.Value]:
			r.Addf(r.file, key.Line, "%s is set twice", key.Value)
		case read == nil:
			known := slices.Sorted(maps.Keys(readers))
			r.Addf(r.file, key.Line, "unknown key %q%s; known here: %s", key.Value, diag.Suggestion(key.Value, known), strings.Join(known, ", "))
		default:
			read(value)
		}
		seen[key.Value] = true
	}
}

// text reads a text that is not empty.
func (r *settingsReader) text(to *string) func(*yaml.Node) {
	return func(n *yaml.Node) {
		if n.Kind != yaml.ScalarNode || strings.TrimSpace(n.Value) == "" || n.Tag == "!!null" {
			r.Addf(r.file, n.Line, "want text here")
			return
		}
		*to = strings.TrimSpace(n.Value)
	}
}

// number reads a version's number.
func (r *settingsReader) number(to *int) func(*yaml.Node) {
	return func(n *yaml.Node) {
		v, err := strconv.Atoi(n.Value)
		if n.Kind != yaml.ScalarNode || err != nil || v < 1 {
			r.Addf(r.file, n.Line, "want the number of a version here, as in 2")
			return
		}
		*to = v
	}
}

func (r *settingsReader) mode(n *yaml.Node) {
	if !slices.Contains(Modes(), n.Value) {
		r.Addf(r.file, n.Line, "compatibility is %q%s; it must be one of %s", n.Value, diag.Suggestion(n.Value, Modes()), strings.Join(Modes(), ", "))
		return
	}
	r.compatibility = Mode(n.Value)
}

func (r *settingsReader) deprecations(n *yaml.Node) {
	if n.Kind != yaml.MappingNode {
		r.Addf(r.file, n.Line, `deprecated must say why, for each version, as in {1: "has no currency; use version 2"}`)
		return
	}
	for i := 0; i+1 < len(n.Content); i += 2 {
		var version int
		why := placedText{line: n.Content[i].Line}
		r.number(&version)(n.Content[i])
		r.text(&why.text)(n.Content[i+1])
		r.deprecated[version] = why
	}
}

func (r *settingsReader) castList(n *yaml.Node) {
	if n.Kind != yaml.SequenceNode {
		r.Addf(r.file, n.Line, "casts must be a list, as in [{from: 1, to: 2, set: {currency: \"'EUR'\"}}]")
		return
	}
	for _, item := range n.Content {
		def := castDef{line: item.Line}
		before := len(*r.List)
		r.members(item, "a cast", map[string]func(*yaml.Node){
			"from": r.number(&def.from),
			"to":   r.number(&def.to),
			"set": func(n *yaml.Node) {
				if n.Kind != yaml.MappingNode {
					r.Addf(r.file, n.Line, "set must be a mapping of members to expressions")
					return
				}
				def.set = n
			},
			"drop": func(n *yaml.Node) {
				if err := n.Decode(new([]string)); err != nil || n.Kind != yaml.SequenceNode {
					r.Addf(r.file, n.Line, "drop must be a list of members")
					return
				}
				for _, name := range n.Content {
					def.drop = append(def.drop, placedText{name.Value, name.Line})
				}
			},
		})
		if len(*r.List) == before && (def.from == 0 || def.to == 0) {
			r.Addf(r.file, item.Line, "a cast needs from and to, as in {from: 1, to: 2}")
		}
		if def.from > 0 && def.to > 0 {
			r.casts = append(r.casts, def)
		}
	}
}
