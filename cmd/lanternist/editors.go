package main

import (
	"errors"
	"fmt"
	"regexp"
	"slices"

	"github.com/lanternist/lanternist/cmd/lanternist/editorschema"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/output"
)

type editorsCmd struct {
	configFlag
}

// filesSetting matches the settings of views and processes, but no unknown key among them.
var filesSetting = regexp.MustCompile(`^(views(\.(files|auto_rebuild|editable))?|events\.processes)($|\[)`)

// Run writes the JSON Schemas, and names them in the project's files. Of the configuration, only the names of these
// files must be valid.
func (c *editorsCmd) Run(a *app) error {
	cfg, err := config.LoadWithoutSecrets(c.File)
	if cfg == nil {
		return badInput(err)
	}
	problems, _ := errors.AsType[config.Problems](err)
	if problems = slices.DeleteFunc(problems, func(p config.Problem) bool { return !filesSetting.MatchString(cfg.SettingOf(p)) }); len(problems) > 0 {
		return badInput(problems)
	}
	viewFiles, viewsErr := cfg.ViewFiles()
	processFiles, processesErr := cfg.ProcessFiles()
	if err := errors.Join(viewsErr, processesErr); err != nil {
		return badInput(err)
	}
	changed, err := editorschema.Install(cfg.Dir, map[editorschema.Kind][]string{
		editorschema.Config: {c.File}, editorschema.View: viewFiles, editorschema.Process: processFiles,
	})
	for _, file := range changed {
		fmt.Fprintln(a.stdout, "Wrote", output.EscapeLine(file))
	}
	if len(changed) == 0 && err == nil {
		fmt.Fprintln(a.stdout, "The schemas are up to date, and every file names one.")
	}
	return err
}
