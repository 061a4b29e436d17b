package editorschema

import (
	"bytes"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"unicode/utf8"

	"github.com/google/renameio/v2"

	"github.com/lanternist/lanternist/internal/diag"
)

// folder has the schemas of a project. It is hidden, so that it is not taken for the folder of an event type.
const folder = ".lanternist-schemas"

func (k Kind) file(dir string) string { return filepath.Join(dir, folder, string(k)+".json") }

// Install writes all schemas below dir, and adds the comment that names its schema to each file that lacks one. It
// returns the files that it has changed, also after an error.
func Install(dir string, files map[Kind][]string) (changed []string, err error) {
	var problems []error
	for _, kind := range Kinds {
		written, err := kind.write(dir)
		if err != nil {
			return changed, errors.Join(append(problems, fmt.Errorf("write %s: %w", kind.file(dir), err))...)
		}
		if written {
			changed = append(changed, kind.file(dir))
		}
		for _, file := range files[kind] {
			if added, err := addComment(file, kind.file(dir)); err != nil {
				problems = append(problems, fmt.Errorf("add the comment to %s: %w", file, err))
			} else if added {
				changed = append(changed, file)
			}
		}
	}
	return changed, errors.Join(problems...)
}

// write stores the schema below dir, and reports whether it was missing or different.
func (k Kind) write(dir string) (bool, error) {
	schema, err := k.Schema()
	if err != nil {
		return false, err
	}
	if old, err := os.ReadFile(k.file(dir)); err == nil && bytes.Equal(bytes.ReplaceAll(old, []byte("\r\n"), []byte("\n")), schema) {
		return false, nil
	}
	if err := os.MkdirAll(filepath.Join(dir, folder), 0o755); err != nil {
		return false, err
	}
	return true, renameio.WriteFile(k.file(dir), schema, 0o644)
}

// addComment names a schema in a file, and reports whether that has changed the file. A symbolic link stays one.
func addComment(file, schema string) (bool, error) {
	file, err := realPath(file)
	if err != nil {
		return false, err
	}
	if schema, err = realPath(schema); err != nil {
		return false, err
	}
	relative, err := filepath.Rel(filepath.Dir(file), schema)
	if err != nil {
		return false, err
	}
	old, err := os.ReadFile(file)
	if err != nil {
		return false, err
	}
	if !utf8.Valid(old) {
		return false, diag.BadInput(errors.New("the file is not in UTF-8; save it in that encoding"))
	}
	text := withComment(old, "# yaml-language-server: $schema="+(&url.URL{Path: filepath.ToSlash(relative)}).EscapedPath())
	if bytes.Equal(text, old) {
		return false, nil
	}
	return true, renameio.WriteFile(file, text, 0o644)
}

func realPath(file string) (string, error) {
	file, err := filepath.Abs(file)
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(file)
}

var (
	// documentStart matches what precedes the comment of a document: a line of ---, or a byte-order mark.
	documentStart = regexp.MustCompile(`(?m)^\x{FEFF}?---([ \t]+(#.*)?)?\r?\n|\A\x{FEFF}`)
	contentLine   = regexp.MustCompile(`(?m)^[ \t]*[^\s#%]`)
	schemaComment = regexp.MustCompile(`(?m)^[ \t]*#\s+yaml-language-server\s*:.*\$schema=`)
)

// withComment puts a line before each document that names no schema. An editor applies it only to that document.
func withComment(text []byte, comment string) (result []byte) {
	if bytes.Contains(text, []byte("\r\n")) {
		comment += "\r"
	}
	start, named := 0, false
	for _, next := range append(documentStart.FindAllIndex(text, -1), []int{len(text), len(text)}) {
		document := text[start:next[0]]
		named = named || schemaComment.Match(document) // it may stand before the first ---
		if contentLine.Match(document) {
			if !named {
				result = append(result, comment+"\n"...)
			}
			named = false
		}
		result, start = append(result, text[start:next[1]]...), next[1]
	}
	return result
}
