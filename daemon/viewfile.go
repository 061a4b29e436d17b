package daemon

import (
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/google/renameio/v2"

	"github.com/lanternist/lanternist/daemon/callers"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/views"
)

// This file saves the text of a view in its file. It refuses to replace what the text would lose.

// writeViewFile writes the file of a view, and returns its name. defs are the views that the files have now.
func writeViewFile(cfg *config.Config, defs []*views.Definition, view, text string, replace bool) (file string, err error) {
	switch i := slices.IndexFunc(defs, func(d *views.Definition) bool { return d.Name == view }); {
	case i < 0:
		if file, err = newViewFile(cfg, view); err != nil {
			return "", err
		}
	case !replace:
		return "", fs.ErrExist
	case hasRules(defs[i]) && !declares(text, hasRules): // the API shows definitions without their rules
		return "", refuseSave("view %s has access rules, which would be lost; add its access section to the text, or edit the file yourself", view)
	case callers.IsTuned(defs[i]) && !declares(text, callers.IsTuned): // and without these
		return "", refuseSave("view %s has synonyms, boost, shared_statistics or min_similarity, which would be lost; add them to the text, or edit the file yourself", view)
	default:
		file = defs[i].File
	}
	shown := strings.TrimPrefix(file, cfg.Dir+string(filepath.Separator))
	if i := slices.IndexFunc(defs, func(d *views.Definition) bool { return d.File == file && d.Name != view }); i >= 0 {
		return "", refuseSave("%s declares view %s, which would be lost; edit that file yourself", shown, defs[i].Name)
	}
	return shown, renameio.WriteFile(file, []byte(text), 0o644)
}

func hasRules(def *views.Definition) bool { return len(def.Rules()) > 0 }

// declares reports whether a text has one view, which has a property.
func declares(text string, has func(*views.Definition) bool) bool {
	defs, err := views.Parse("definition", []byte(text))
	return err == nil && len(defs) == 1 && has(defs[0])
}

// newViewFile returns a path for a new view that views.files matches.
func newViewFile(cfg *config.Config, view string) (string, error) {
	for _, pattern := range cfg.Views.Files {
		if strings.Count(filepath.Base(pattern), "*") != 1 {
			continue
		}
		if file := strings.Replace(pattern, "*", view, 1); !strings.ContainsAny(file, "*?[") {
			return cfg.Path(file), nil
		}
	}
	return "", refuseSave("views.files has no pattern that a new file would match; add one such as views/*.yaml")
}

// refuseSave returns the error for a view that is not saved.
func refuseSave(format string, args ...any) error {
	return &httpapi.RefusedError{Problems: []string{fmt.Sprintf(format, args...)}}
}
