package config

import (
	"fmt"
	"os"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/secret"
)

// Secret is a string that may hold a secret: a password, a token, or a URL with a password in it.
// It prints masked everywhere; Reveal gives the text.
type Secret struct {
	text  string
	value *secret.Value // nil unless the text is from files
}

// NewSecret returns a Secret with the text.
func NewSecret(text string) Secret { return Secret{text: text} }

// Reveal returns the text as it was loaded. It must not be printed.
func (s Secret) Reveal() string { return s.text }

// Renewable returns the secret for logins. If it is from files, all callers share a value that can read them again.
func (s Secret) Renewable() *secret.Value { return s.value.Or(s.text) }

// IsZero reports whether there is no text.
func (s Secret) IsZero() bool { return s.text == "" }

// String returns the masked text: a URL without its secrets, or asterisks.
func (s Secret) String() string {
	if len(secret.SplitURLs(s.text)) > 1 {
		return "****" // a list of URLs is masked as a whole
	}
	return secret.MaskURLs(s.text)
}

// GoString keeps %#v from printing the text.
func (s Secret) GoString() string { return s.String() }

// MarshalYAML implements yaml.Marshaler: masked.
func (s Secret) MarshalYAML() (any, error) { return s.String(), nil }

// MarshalText implements encoding.TextMarshaler: masked, so that JSON and slog do not reveal it.
func (s Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalYAML implements yaml.Unmarshaler.
func (s *Secret) UnmarshalYAML(n *yaml.Node) error {
	*s = NewSecret(n.Value)
	if n.Kind == yaml.ScalarNode && len(n.Content) > 0 {
		isURL := strings.Contains(s.text, "://") && secret.CheckURLs(s.text) == nil
		s.value = secret.New(s.text, func() (string, error) { return readParts(n.Content, isURL) })
	}
	return nil
}

// The node of a secret that refers to files has the parts of its text as children, with these tags.
const (
	textPart = "!text"
	filePart = "!file" // the value is a path
)

// secretParts returns the nodes for the parts of a value with valid references, or nil if it refers to no file.
func (p *parser) secretParts(parts []valuePart) (nodes []*yaml.Node) {
	hasFile := false
	for _, part := range parts {
		n := &yaml.Node{Tag: textPart, Value: part.text}
		if file, ok := strings.CutPrefix(part.name, "file:"); ok {
			hasFile, n.Tag, n.Value = true, filePart, p.referencedPath(file)
		} else if part.reference {
			value, _ := p.env(part.name)
			n.Value = trimLineBreaks(value)
		}
		nodes = append(nodes, n)
	}
	if !hasFile {
		return nil
	}
	return nodes
}

// readParts returns the text of a secret with the present content of its files.
func readParts(parts []*yaml.Node, isURL bool) (string, error) {
	var text strings.Builder
	for _, part := range parts {
		if part.Tag == textPart {
			text.WriteString(part.Value)
			continue
		}
		data, err := os.ReadFile(part.Value)
		if err != nil {
			return "", err
		}
		if strings.TrimSpace(string(data)) == "" {
			return "", fmt.Errorf("%s is empty", part.Value)
		}
		text.WriteString(trimLineBreaks(string(data)))
	}
	if isURL {
		if err := secret.CheckURLs(text.String()); err != nil {
			return "", err
		}
	}
	return text.String(), nil
}

func trimLineBreaks(text string) string { return strings.TrimRight(text, "\r\n") }
