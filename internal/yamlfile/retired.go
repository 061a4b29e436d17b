package yamlfile

import (
	"errors"
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"
)

// retiredKeys has the keys of configurations, views, event rules and processes that have no effect, each with the only
// value that a user's file may give it. A stored text may have any value.
var retiredKeys = map[string]string{"edition": "2027", "values": "sql"}

// WithoutRetired returns a mapping without the keys edition and values, or n itself if it has neither. It does not
// change n. The mistakes are those of a user's file; the reader of a stored text ignores them.
func WithoutRetired(n *yaml.Node) (rest *yaml.Node, mistakes []Error) {
	if n.Kind != yaml.MappingNode {
		return n, nil
	}
	kept := *n
	kept.Content = nil
	for pair := range slices.Chunk(n.Content, 2) {
		key, value := pair[0], Resolve(pair[1])
		if allowed, retired := retiredKeys[key.Value]; !retired {
			kept.Content = append(kept.Content, pair...)
		} else if value.Value != allowed {
			mistakes = append(mistakes, Error{Line: key.Line, Text: fmt.Sprintf("%s: %q is not supported; remove the line. "+
				`Values are then compared as in SQL, and views may be rebuilt once; see "Upgrade" in CHANGELOG.md`, key.Value, value.Value)})
		}
	}
	if len(kept.Content) == len(n.Content) {
		return n, nil
	}
	return &kept, mistakes
}

// SkipRetired is WithoutRetired for a definition. It records the mistakes, unless the text is stored.
func (w *Walker) SkipRetired(n *yaml.Node) *yaml.Node {
	rest, mistakes := WithoutRetired(n)
	if !w.Stored {
		for _, m := range mistakes {
			w.Addf(m.Line, "%s", m.Text)
		}
	}
	return rest
}

// CheckRetired returns the mistakes that SkipRetired finds in a user's file of definitions, and no others.
func CheckRetired(file string, data []byte) error {
	w := Walker{File: file}
	roots, _ := ReadBounded(data)
	for _, root := range roots {
		for _, n := range Items(Resolve(root)) {
			w.SkipRetired(n)
		}
	}
	var errs []error
	for _, problem := range w.Problems {
		errs = append(errs, problem)
	}
	return errors.Join(errs...)
}
