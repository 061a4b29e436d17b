package contracts

import (
	"errors"
	"io/fs"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/internal/diag"
)

// settingsFile is the file in a type's folder that has the settings of the type.
const settingsFile = "type.yaml"

// maxFileBytes bounds a file of a contract: far beyond any schema that a person can read.
const maxFileBytes = 1 << 20

// loader reads the folder of all types.
type loader struct {
	diag.List
	cfg      Config
	warnings Problems
}

// place returns the name of a file as messages show it.
func (l *loader) place(name string) string { return filepath.Join(l.cfg.Dir, filepath.FromSlash(name)) }

// load reads every type.
func (l *loader) load() []*Type {
	entries, err := fs.ReadDir(l.cfg.Files, ".")
	if err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			err = errors.New("no such folder; it must have a folder for each event type, as in order.placed/v1.json")
		}
		l.Addf(l.place("."), 0, "%v", err)
		return nil
	}
	var types []*Type
	for _, e := range entries {
		switch name := e.Name(); {
		case strings.HasPrefix(name, "."):
		case e.IsDir():
			if t := l.loadType(name); t != nil {
				types = append(types, t)
			}
		case path.Ext(name) == ".json":
			l.Addf(l.place(name), 0, "a schema must be in the folder of its type, as in %s/v1.json", strings.TrimSuffix(name, ".json"))
		}
	}
	l.functions(types)
	return types
}

var versionFile = regexp.MustCompile(`^v([1-9][0-9]{0,5})\.json$`)

// loadType reads the folder of one type; nil when it has no version that can be read.
func (l *loader) loadType(name string) *Type {
	t := &Type{Name: name, dir: l.place(name), Compatibility: l.cfg.Compatibility}
	entries, err := fs.ReadDir(l.cfg.Files, name)
	if err != nil {
		l.Addf(t.dir, 0, "%v", err)
		return nil
	}
	numbers := []int{}
	for _, e := range entries {
		file := path.Join(name, e.Name())
		m := versionFile.FindStringSubmatch(e.Name())
		switch {
		case m != nil:
			number, _ := strconv.Atoi(m[1]) // the pattern holds digits only
			numbers = append(numbers, number)
		case e.Name() == settingsFile:
			if data, ok := l.read(file); ok {
				t.settings = l.parseSettings(l.place(file), data)
			}
		case path.Ext(e.Name()) == ".json":
			l.Addf(l.place(file), 0, "a version's file is named v1.json, v2.json and so on")
		case path.Ext(e.Name()) == ".yaml", path.Ext(e.Name()) == ".yml":
			l.Addf(l.place(file), 0, "settings of the type must be in %s", settingsFile)
		}
	}
	if len(numbers) == 0 {
		l.Addf(t.dir, 0, "the type has no version; write the JSON Schema of its data to %s", filepath.Join(t.dir, "v1.json"))
		return nil
	}
	slices.Sort(numbers)
	complete := true
	for number := 1; number <= numbers[len(numbers)-1]; number++ {
		if !slices.Contains(numbers, number) {
			l.Addf(t.dir, 0, "v%d.json is missing: versions are numbered from 1 without gaps, and none may be removed, because the journal may have events of it", number)
			complete = false
			if numbers[len(numbers)-1]-number > 100 {
				break // one mistyped number
			}
			continue
		}
		v := l.loadVersion(t, number)
		complete = complete && v != nil
		t.Versions = append(t.Versions, v)
	}
	if !complete {
		return nil
	}
	l.apply(t)
	return t
}

// read reads a file of a contract.
func (l *loader) read(name string) ([]byte, bool) {
	info, err := fs.Stat(l.cfg.Files, name)
	if err == nil && info.Size() > maxFileBytes {
		l.Addf(l.place(name), 0, "the file has %d bytes; at most %d are read", info.Size(), maxFileBytes)
		return nil, false
	}
	data, err := fs.ReadFile(l.cfg.Files, name)
	if err != nil {
		l.Addf(l.place(name), 0, "%v", err)
		return nil, false
	}
	return data, true
}
