package views

import (
	"fmt"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
)

func (t *tableRoots) id(rootKey []byte) string {
	if len(t.schema.Key) == 1 {
		text, _, _ := row.CutPart(rootKey)
		return string(text)
	}
	parts := row.SplitKey(rootKey)
	texts := make([]string, len(parts))
	for i, p := range parts {
		texts[i] = string(p)
	}
	return joinParts(texts)
}

func (t *tableRoots) key(id string) ([]byte, error) {
	want := len(t.schema.Key)
	parts := []string{id}
	if want > 1 {
		parts = strings.Split(id, ":")
		if len(parts) != want {
			return nil, fmt.Errorf("id %q has %d parts, view %s has a key of %d columns", id, len(parts), t.view, want)
		}
		for i, p := range parts {
			text, err := unescapePart(p)
			if err != nil {
				return nil, fmt.Errorf("id %q: %w", id, err)
			}
			parts[i] = text
		}
	}
	if strings.IndexByte(id, 0) >= 0 {
		return nil, fmt.Errorf("id %q has a zero byte", id)
	}
	return row.KeyOf(parts...), nil
}

var (
	partEscaper   = strings.NewReplacer("%", "%25", ":", "%3A")
	partUnescaper = strings.NewReplacer("%25", "%", "%3A", ":", "%3a", ":")
)

// joinParts joins several values into one text that can be split again. A single value is returned unchanged.
func joinParts(parts []string) string {
	if len(parts) == 1 {
		return parts[0]
	}
	escaped := make([]string, len(parts))
	for i, p := range parts {
		escaped[i] = partEscaper.Replace(p)
	}
	return strings.Join(escaped, ":")
}

// unescapePart undoes the escaping of one part.
func unescapePart(p string) (string, error) {
	for i := 0; i < len(p); i++ {
		if p[i] != '%' {
			continue
		}
		if rest := p[i+1:]; !strings.HasPrefix(rest, "25") && !strings.HasPrefix(rest, "3A") && !strings.HasPrefix(rest, "3a") {
			return "", fmt.Errorf("%q has an escape other than %%25 and %%3A", p)
		}
		i += 2
	}
	return partUnescaper.Replace(p), nil
}
