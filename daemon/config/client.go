package config

import (
	"os"
	"path/filepath"
	"reflect"

	"go.yaml.in/yaml/v3"
)

// LoadClient reads a configuration for commands that only use the API of a running daemon. Its error only concerns the
// file as a whole and the section http. Other settings have their values if these can be read. A reference that cannot
// be resolved is empty.
func LoadClient(file string) (*Config, error) { return loadClient(file, false) }

// LoadClientWithKey is LoadClient for a command that has a key of its own, and so does not need the value of http.token.
func LoadClientWithKey(file string) (*Config, error) { return loadClient(file, true) }

func loadClient(file string, hasKey bool) (*Config, error) {
	data, err := readFile(file)
	if err != nil {
		return nil, err
	}
	return parseClient(file, data, os.LookupEnv, hasKey)
}

func parseClient(file string, data []byte, env func(string) (string, bool), hasKey bool) (*Config, error) {
	p, others := newParser(file, env), newParser(file, env)
	others.lines = p.lines
	c := &Config{File: file, Dir: filepath.Dir(file), lines: p.lines}
	root, _ := p.selectEnvironment(p.document(data))
	if root == nil {
		return nil, p.problems
	}
	http, rest := splitSection(root, "http")
	if hasKey && len(http.Content) == 2 && http.Content[1].Kind == yaml.MappingNode {
		_, http.Content[1] = splitSection(http.Content[1], "token")
	}
	p.decode(http, c)
	others.walk(rest, reflect.TypeFor[Config](), "")
	_ = rest.Decode(c) // it decodes all that it can; a command that needs more than http calls Load, which reports the rest
	c.SetDefaults()
	p.validateHTTP(&c.HTTP, hasKey || c.Access != nil)
	if len(p.problems) > 0 {
		return c, p.problems
	}
	return c, nil
}

// splitSection returns a mapping with only the named section, and one with all others.
func splitSection(root *yaml.Node, name string) (section, rest *yaml.Node) {
	one, others := *root, *root
	one.Content, others.Content = nil, nil
	for i := 0; i+1 < len(root.Content); i += 2 {
		to := &others
		if root.Content[i].Value == name {
			to = &one
		}
		to.Content = append(to.Content, root.Content[i], root.Content[i+1])
	}
	return &one, &others
}
