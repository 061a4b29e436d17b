package yamlfile

import (
	"crypto/rand"
	"errors"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Member is one key of a mapping with its value. A program without a YAML parser can edit a text by its members: it
// writes the Text of those that it keeps, and the Key and the indented Members of those that it changes.
type Member struct {
	Key     string   `json:"key"`
	Text    string   `json:"text" doc:"The key and its value, as lines of YAML without indentation."`
	Value   string   `json:"value,omitempty" doc:"The value, if it is a scalar and not null."`
	Members []Member `json:"members,omitempty" doc:"The members of the value, if it is a mapping, or a list of names and mappings."`
}

// membersMax bounds the bytes of all texts of Members. Each level of a mapping repeats the text of those below it.
const membersMax = 2 << 20

// Members returns the members of a mapping that has no aliases.
func Members(text string) ([]Member, error) {
	root, err := decode([]byte(text))
	if err != nil {
		return nil, err
	}
	left := membersMax
	return membersOf(root, &left)
}

func membersOf(n *yaml.Node, left *int) (members []Member, err error) {
	if n.Kind == yaml.SequenceNode {
		if mapping, others := Expand(n); len(others) == 0 {
			n = mapping
		}
	}
	for i := 0; n.Kind == yaml.MappingNode && i+1 < len(n.Content); i += 2 {
		m, value := Member{Key: n.Content[i].Value}, n.Content[i+1]
		if m.Text, err = readable(&yaml.Node{Kind: yaml.MappingNode, Content: n.Content[i : i+2]}); err != nil {
			return nil, err
		}
		if *left -= len(m.Text); *left < 0 {
			return nil, errors.New("the text is too large or too deeply nested")
		}
		if !IsNull(value) {
			m.Value = value.Value
		}
		if m.Members, err = membersOf(value, left); err != nil {
			return nil, err
		}
		members = append(members, m)
	}
	return members, nil
}

// Expand returns the mapping that a list is short for: a word is a key without a value, and a mapping adds its own
// keys. others are the items that are neither. A node that is not a list is the only item.
func Expand(n *yaml.Node) (mapping *yaml.Node, others []*yaml.Node) {
	mapping = &yaml.Node{Kind: yaml.MappingNode, Line: n.Line}
	for _, item := range Items(n) {
		switch {
		case IsText(item):
			mapping.Content = append(mapping.Content, item, &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!null", Value: "null", Line: item.Line})
		case item.Kind == yaml.MappingNode && len(item.Content) > 0:
			mapping.Content = append(mapping.Content, item.Content...)
		default:
			others = append(others, item)
		}
	}
	return mapping, others
}

// Readable returns a text as people write it, with "id:" for "id: null". It returns a text that is not YAML unchanged.
func Readable(text string) string {
	if root, err := decode([]byte(text)); err == nil {
		if written, err := readable(root); err == nil {
			return written
		}
	}
	return text
}

// readable writes a tree and leaves out the nulls in its mappings. The encoder would quote an empty value in a flow
// mapping, so it writes a placeholder.
func readable(root *yaml.Node) (string, error) {
	placeholder := "null" + rand.Text()
	text, err := Write(restyled(root, func(n *yaml.Node) {
		for i := 1; n.Kind == yaml.MappingNode && i < len(n.Content); i += 2 {
			if IsNull(n.Content[i]) {
				n.Content[i] = &yaml.Node{Kind: yaml.ScalarNode, Value: placeholder}
			}
		}
	}))
	return strings.NewReplacer(" "+placeholder+"\n", "\n", placeholder, "").Replace(string(text)), err
}
