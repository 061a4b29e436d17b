package yamlfile

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"
)

// restylings are tried in order until a text has the values of its nodes. The encoder adds line breaks to some folded
// scalars, misplaces the indentation of some literal ones, and quotes times in flow collections.
var restylings = []func(*yaml.Node){
	func(*yaml.Node) {},
	func(n *yaml.Node) {
		if n.Style&yaml.FoldedStyle != 0 {
			n.Style = n.Style&^yaml.FoldedStyle | yaml.LiteralStyle
		}
	},
	func(n *yaml.Node) {
		n.Style &^= yaml.FlowStyle
		if n.Kind == yaml.ScalarNode && (n.Style&^yaml.TaggedStyle != 0 || hasBreak(n.Value)) {
			n.Style = n.Style&yaml.TaggedStyle | yaml.DoubleQuotedStyle
		}
	},
}

// Write returns a text that is read as the same values as n. It keeps the styles of the nodes if that is possible.
func Write(n *yaml.Node) (text []byte, err error) {
	for _, restyle := range restylings {
		if text, err = encode(restyled(n, restyle)); err != nil {
			continue
		}
		var read *yaml.Node
		if read, err = decode(text); err != nil {
			continue
		}
		if sameValues(n, read) {
			return text, nil
		}
		err = errors.New("a value cannot be written as YAML")
	}
	return nil, err
}

// restyled returns a copy of a tree, with restyle applied to each node.
func restyled(n *yaml.Node, restyle func(*yaml.Node)) *yaml.Node {
	own := *n
	own.Content = make([]*yaml.Node, len(n.Content))
	for i, child := range n.Content {
		own.Content[i] = restyled(child, restyle)
	}
	restyle(&own)
	return &own
}

// encode returns the encoder's text. It returns an error if the encoder panics because the nodes are not valid YAML.
func encode(n *yaml.Node) (_ []byte, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("encode: %v", cause)
		}
	}()
	var text bytes.Buffer
	encoder := yaml.NewEncoder(&text)
	encoder.SetIndent(2)
	if err := encoder.Encode(n); err != nil {
		return nil, err
	}
	err = encoder.Close()
	return text.Bytes(), err
}

// decode returns the root of the first document of a text.
func decode(text []byte) (*yaml.Node, error) {
	var document yaml.Node
	if err := yaml.Unmarshal(text, &document); err != nil {
		return nil, err
	}
	if len(document.Content) != 1 {
		return nil, errors.New("the text is empty")
	}
	return document.Content[0], nil
}

// sameValues reports whether two trees differ only in styles, positions and comments.
func sameValues(a, b *yaml.Node) bool {
	return a.Kind == b.Kind && a.Value == b.Value && a.ShortTag() == b.ShortTag() && slices.EqualFunc(a.Content, b.Content, sameValues)
}
