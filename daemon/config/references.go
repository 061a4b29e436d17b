package config

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// valuePart is a piece of a value: literal text, or one reference.
type valuePart struct {
	text       string // as it is written, but without a default, which may be a secret
	reference  bool
	name       string // of a variable, or file:PATH
	hasDefault bool
	fallback   []valuePart // the default
}

// defaultsDepthMax limits the defaults within a default.
const defaultsDepthMax = 8

var (
	plainReference = regexp.MustCompile(`^\$\{([^}]*)\}`)
	defaultStart   = regexp.MustCompile(`^\$\{([^{}:]+):-`)
	// shellForm matches a name up to the operator of an expansion that only shells have.
	shellForm = regexp.MustCompile(`^(\w*(:[-=?+]?|[-=?+#%/^,@])|!)`)
)

// splitValue returns the parts of a text. depth is the number of defaults around it. A default ends at its closing
// brace, and rest follows that.
func splitValue(text string, depth int) (parts []valuePart, rest string, err error) {
	for text != "" && depth <= defaultsDepthMax {
		if depth > 0 && text[0] == '}' {
			return parts, text[1:], nil
		}
		var part valuePart
		if m := defaultStart.FindStringSubmatch(text); m != nil && m[1] != "file" {
			part = valuePart{text: "${" + m[1] + "}", reference: true, name: m[1], hasDefault: true}
			if part.fallback, text, err = splitValue(text[len(m[0]):], depth+1); err != nil {
				return nil, "", err
			}
		} else if m := plainReference.FindStringSubmatch(text); m != nil {
			part, text = valuePart{text: m[0], reference: true, name: m[1]}, text[len(m[0]):]
		} else if end := strings.IndexAny(text[1:], "$}") + 1; end > 0 {
			part.text, text = text[:end], text[end:]
		} else {
			part.text, text = text, ""
		}
		parts = append(parts, part)
	}
	if depth > 0 {
		return nil, "", fmt.Errorf("a default lacks its closing brace, or is nested more than %d deep; write ${NAME:-default}", defaultsDepthMax)
	}
	return parts, "", nil
}

func (v valuePart) isReference() bool { return v.reference }

func (v valuePart) isVisible() bool { return strings.TrimSpace(v.text) != "" }

// hasLiteralDefault reports whether the default, or one within it, is a text without references.
func (v valuePart) hasLiteralDefault() bool {
	if slices.ContainsFunc(v.fallback, valuePart.isReference) {
		return slices.ContainsFunc(v.fallback, valuePart.hasLiteralDefault)
	}
	return slices.ContainsFunc(v.fallback, valuePart.isVisible)
}

// ownSecret matches the secrets with which Lanternist authenticates callers, signs or encrypts. Any value works there,
// so a default in force would cause no error.
var ownSecret = regexp.MustCompile(`^(http\.token|privacy\.keys\.key|(access\.issuers\.[^.]+|deadletters\.alert|events\.consumers\..+\.to)\.secret)$`)

// partsOf returns the parts of the value at path, with defaults applied. literal means that it is written without
// references.
func (p *parser) partsOf(text string, line int, path string) (parts []valuePart, literal bool) {
	parts, _, err := splitValue(text, 0)
	if err != nil {
		p.addFor(path, line, "%s: %v", path, err)
		return nil, false
	}
	if i := slices.IndexFunc(parts, valuePart.hasLiteralDefault); i >= 0 && ownSecret.MatchString(path) {
		p.addFor(path, line, "%s cannot have a default, because everyone who reads this file would know the secret; write %s, "+
			"and move the setting to the environments that need it", path, parts[i].text)
	}
	return p.applyDefaults(parts), !slices.ContainsFunc(parts, valuePart.isReference)
}

// applyDefaults replaces each variable that is unset or empty by its default. A variable with an empty default stays,
// so that the rules for empty variables apply to it.
func (p *parser) applyDefaults(parts []valuePart) (applied []valuePart) {
	for _, part := range parts {
		if slices.ContainsFunc(part.fallback, valuePart.isVisible) {
			if value, _ := p.env(part.name); trimLineBreaks(value) == "" {
				applied = append(applied, p.applyDefaults(part.fallback)...)
				continue
			}
		}
		applied = append(applied, part)
	}
	return applied
}

// referenced returns what a reference stands for, without the line breaks at its end: files and the output of commands
// have them.
func (p *parser) referenced(part valuePart, line int, path string) string {
	if file, ok := strings.CutPrefix(part.name, "file:"); ok {
		return trimLineBreaks(p.fileValue(file, line, path))
	}
	name := part.name
	switch value, set := p.env(name); {
	case name == "":
		p.addFor(path, line, "%s: ${} names no variable; write ${NAME}, or ${file:/path}", path)
	case set || part.hasDefault:
		return trimLineBreaks(value)
	case shellForm.MatchString(name):
		p.addFor(path, line, "%s: ${%s…} is neither a variable of the environment nor a supported form; "+
			"write ${NAME}, which must be set, ${NAME:-default} or ${file:/path}", path, shellForm.FindString(name))
	case p.mayBeUnknown(path):
	case p.running:
		p.addFor(path, line, "%s: the environment has no %s; this is the daemon's environment, as of its start: "+
			"put the value into a file and write ${file:/path}, or restart the daemon with %s set", path, name, name)
	default:
		p.addFor(path, line, "%s: the environment has no %s; set it, for example: export %s=…", path, name, name)
	}
	return ""
}

// fileValue returns the content of a referenced file.
func (p *parser) fileValue(file string, line int, path string) string {
	var data []byte
	var err error
	if p.needs != needsNothing {
		data, err = os.ReadFile(p.referencedPath(file))
	}
	if name, _, hasDefault := strings.Cut(file, ":-"); err != nil && hasDefault {
		p.addFor(path, line, "%s: a file cannot have a default; write ${file:%s}, or ${NAME:-${file:%s}}", path, name, name)
	} else if err != nil && !p.mayBeUnknown(path) {
		p.addFor(path, line, "%s: %v", path, err)
	}
	if p.refuseByteOrderMark(data, file, line, path) {
		return ""
	}
	return string(data)
}

// refuseByteOrderMark reports whether it has refused a mark, as it does in a URL. Elsewhere it only warns, because
// removing the mark would change a key that is in use.
func (p *parser) refuseByteOrderMark(data []byte, file string, line int, path string) bool {
	begins := func(mark string) bool { return bytes.HasPrefix(data, []byte(mark)) }
	if !slices.ContainsFunc([]string{"\xef\xbb\xbf", "\xff\xfe", "\xfe\xff"}, begins) {
		return false
	}
	text := fmt.Sprintf("%s: %s begins with a byte-order mark, which is part of the value; "+
		"unless that value is in use, save the file as UTF-8 without a mark", path, file)
	if isURL(path) {
		p.addFor(path, line, "%s", text)
		return true
	}
	p.warnings = append(p.warnings, Problem{File: p.file, Line: line, Text: text})
	return false
}

// referencedPath returns the file of a reference. A relative path starts at the configuration's directory.
func (p *parser) referencedPath(file string) string {
	return pathFrom(filepath.Dir(p.file), file)
}
