package config

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// LoadWithoutSecrets is Load for commands that contact only the source. Variables and files may be missing or empty,
// except in source.url and in the settings that decide which tables, views and events there are. Certificates are not
// read. All sections stay present. A setting whose value is unknown has its default or a placeholder, so the
// result must not be used to run a daemon, or to connect to anything but the source.
func LoadWithoutSecrets(file string) (*Config, error) {
	p := newParser(file, os.LookupEnv)
	p.needs = needsSource
	return p.load()
}

// needs is the set of references that a parser must resolve.
type needs int

const (
	needsAll     needs = iota
	needsSource        // those in sourceSettings
	needsNothing       // for an environment that is not selected
)

// sourceSettings matches the settings that decide what is read from the source, and what is made of it.
var sourceSettings = regexp.MustCompile(`^(` + strings.Join([]string{
	`source\.(url|tables|exclude_columns|reviewed_columns|schema_change|schema_change_except)`,
	`views($|\[\d+|\.files)`, `privacy\.subjects`, `embedders\.[^.]+\.(dimensions|personal)`,
	`access\.(keys|issuers)\.[^.]+\.claims_from`,
	`events\.(rules|folds|processes|outbox|contracts|consumers\.[^.]+\.(types|when|pattern))`,
}, "|") + `)\b`)

// mayBeUnknown reports whether the references of a setting may be missing.
func (p *parser) mayBeUnknown(path string) bool {
	return p.needs == needsNothing || p.needs == needsSource && !sourceSettings.MatchString(path)
}

// placeholders has valid values for unknown settings whose presence matters. No host has a name that ends in .invalid.
var placeholders = []struct {
	path   *regexp.Regexp
	format string // of a random text
}{
	{regexp.MustCompile(`^(journal|postgres|events\.store)\.url$`), "postgres://unknown.invalid/%s"},
	{regexp.MustCompile(`^archive\.url$`), "s3://unknown.invalid/%s"},
	{regexp.MustCompile(`^access\.issuers\.[^.]+\.(issuer|jwks|audience)$`), placeholderURL},
	{regexp.MustCompile(`^access\.issuers\.[^.]+\.(require$|claims\.)`), "jwt.sub == %q"},
	{regexp.MustCompile(`^access\.keys\.[^.]+\.(sha256|claims)\b`), "%s"},
}

const placeholderURL = "https://unknown.invalid/%s"

// placeholder returns a value for an unknown setting, or "" if it can be left out.
func placeholder(t reflect.Type, path string) string {
	random := fmt.Sprintf("%x", sha256.Sum256([]byte(rand.Text()))) // also valid as a key and as a hash
	for _, p := range placeholders {
		if p.path.MatchString(path) {
			return fmt.Sprintf(p.format, random)
		}
	}
	switch {
	case t != reflect.TypeFor[Secret]():
		return ""
	case isURL(path):
		return fmt.Sprintf(placeholderURL, random)
	}
	return random
}

// replaceUnknown replaces a value whose references are missing.
func (p *parser) replaceUnknown(n *yaml.Node, t reflect.Type, path string) {
	p.refused[path] = true
	if n.Value = placeholder(t, path); n.Value == "" {
		*n = nullNode(n.Line)
		setting, _, _ := strings.Cut(path, "[")
		p.omitted = append(p.omitted, setting)
	}
}

// omits reports whether replaceUnknown has left out a setting, or an item of it.
func (p *parser) omits(setting string) bool { return slices.Contains(p.omitted, setting) }

// omitsBelow reports whether replaceUnknown has left out a setting of a section.
func (p *parser) omitsBelow(section string) bool {
	return slices.ContainsFunc(p.omitted, func(setting string) bool { return strings.HasPrefix(setting, section+".") })
}
