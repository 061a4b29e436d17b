package yamlfile

import (
	"regexp"
	"slices"
	"sort"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"
)

// explain finds the cause of a syntax error if the text near it contains a mistake that is hard to see. The YAML
// package may report such an error a line too early, or at the next line with content.
func explain(text []byte, err error) Error {
	e := Split(err.Error())
	lines := strings.Split(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(text)), "\n")
	first := min(e.Line, len(lines)) - 1
	for first > 0 {
		first--
		if line := strings.TrimSpace(lines[first]); line != "" && line[0] != '#' {
			break
		}
	}
	for i := max(first, 0); i < min(e.Line+1, len(lines)); i++ {
		if cause := invisible(lines[i]); cause != "" {
			return mistake(i+1, "%s", cause)
		}
	}
	if strings.HasPrefix(e.Text, "did not find expected") {
		// The YAML package names the line before the enclosing mapping or list. The mistake is in the last line of the
		// shortest text that has the same error.
		e.Line = 1 + sort.Search(len(lines)-1, func(last int) bool {
			return firstError(strings.Join(lines[:last+1], "\n")+"\n").Error() == err.Error()
		})
		at := slices.IndexFunc(lines[e.Line-1:], func(line string) bool { return bracedPart.MatchString(quotedText.ReplaceAllString(line, " ")) })
		if at >= 0 && firstError(bracedPart.ReplaceAllString(string(text), "x")).Error() != err.Error() {
			return mistake(e.Line+at, `inside {…} or […], a value with braces needs quotes, as in {token: "${NAME}"}`)
		}
	}
	return e
}

// bracedPart matches a reference or a placeholder in a value, such as "${file:x}" or "/{id}".
var bracedPart, quotedText = regexp.MustCompile(`[^\s\[{,]\{[^{}\s]*\}`), regexp.MustCompile(`"[^"]*"|'[^']*'`)

// firstError returns the syntax error of a text, or io.EOF if it has none.
func firstError(text string) (err error) {
	for decoder := yaml.NewDecoder(strings.NewReader(text)); err == nil; {
		err = decoder.Decode(new(yaml.Node))
	}
	return err
}

// invisible returns what is wrong with a line, or "".
func invisible(line string) string {
	content := strings.TrimLeftFunc(line, unicode.IsSpace)
	indentation := line[:len(line)-len(content)]
	switch {
	case strings.Contains(indentation, "\t"):
		return "the line is indented with a tab; use blanks"
	case strings.HasPrefix(content, "```"):
		return "the line belongs to Markdown and not to YAML; remove it"
	case strings.ContainsFunc(line, isOddBlank):
		return "the line has a no-break space or another special blank; replace it by an ordinary one"
	}
	return ""
}

// isOddBlank reports whether a character looks like a blank but is not one in YAML.
func isOddBlank(r rune) bool { return r > unicode.MaxASCII && unicode.Is(unicode.Zs, r) }

// typography finds values in typographic quotation marks, and keys that a special blank has joined with their values.
// It removes the quotation marks, so that the value is not reported again.
func typography(n *yaml.Node) (mistakes []Error) {
	if n.Kind == yaml.ScalarNode && n.Style == 0 {
		if inner, ok := curlyQuoted(n.Value); ok {
			mistakes = append(mistakes, mistake(n.Line, `%s has typographic quotation marks; write "%s"`, n.Value, inner))
			n.Value = inner
		}
		if _, value, found := strings.Cut(n.Value, ":"); found && strings.IndexFunc(value, isOddBlank) == 0 {
			mistakes = append(mistakes, mistake(n.Line, "a no-break space or another special blank follows the colon in %q; replace it by an ordinary one", n.Value))
		}
	}
	for _, child := range n.Content { // an alias has no content itself
		mistakes = append(mistakes, typography(child)...)
	}
	return mistakes
}

// curlyQuoted returns the text between typographic quotation marks that enclose a whole value.
func curlyQuoted(value string) (inner string, ok bool) {
	runes := []rune(value)
	last := len(runes) - 1
	if last < 2 {
		return "", false
	}
	inner = string(runes[1:last])
	for _, marks := range []string{"“”„", "‘’‚"} {
		if strings.ContainsRune(marks, runes[0]) && strings.ContainsRune(marks, runes[last]) && !strings.ContainsAny(inner, marks) {
			return inner, true
		}
	}
	return "", false
}
