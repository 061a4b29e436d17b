package config

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// ViewFiles returns the files that Views names, sorted, each once.
func (c *Config) ViewFiles() ([]string, error) { return c.files("views", c.Views.Files) }

// RuleFiles returns the files that Events.Rules names, sorted, each once.
func (c *Config) RuleFiles() ([]string, error) { return c.files("events.rules", c.Events.Rules) }

// FoldFiles returns the files that Events.Folds names, sorted, each once.
func (c *Config) FoldFiles() ([]string, error) { return c.files("events.folds", c.Events.Folds) }

// ProcessFiles returns the files that Events.Processes names, sorted, each once. It leaves out the tests of processes,
// whose names end in .test.yaml.
func (c *Config) ProcessFiles() ([]string, error) {
	files, err := c.files("events.processes", c.Events.Processes)
	return slices.DeleteFunc(files, func(file string) bool {
		return strings.HasSuffix(file, ".test.yaml") || strings.HasSuffix(file, ".test.yml")
	}), err
}

// files returns the files that match the patterns of a setting. A pattern without a file is an error.
func (c *Config) files(setting string, patterns []string) ([]string, error) {
	var files []string
	var problems Problems
	for _, pattern := range patterns {
		found, err := c.glob(pattern)
		switch {
		case err != nil:
			problems = append(problems, c.Problem(setting, fmt.Sprintf("pattern %q: %v", pattern, err)))
		case len(found) == 0:
			text := fmt.Sprintf("no file matches %q in %s", pattern, c.Dir)
			if others := c.otherEnding(pattern); len(others) > 0 {
				text += "; did you mean " + strings.Join(others, ", ") + "?"
			}
			problems = append(problems, c.Problem(setting, text))
		}
		files = append(files, found...)
	}
	slices.Sort(files)
	if len(problems) > 0 {
		return nil, problems
	}
	return slices.Compact(files), nil
}

// glob returns the files that match a pattern. It leaves out the locks of Emacs and the attribute files of macOS,
// unless the pattern asks for hidden files.
func (c *Config) glob(pattern string) ([]string, error) {
	found, err := filepath.Glob(c.Path(pattern))
	if strings.HasPrefix(filepath.Base(pattern), ".") {
		return found, err
	}
	return slices.DeleteFunc(found, func(file string) bool {
		name := filepath.Base(file)
		return strings.HasPrefix(name, ".#") || strings.HasPrefix(name, "._")
	}), err
}

// Warnings returns a problem for each file of a ${file:PATH} reference that has a byte-order mark, and for each setting
// that is valid but probably a mistake.
func (c *Config) Warnings() Problems { return c.warnings }

// Overlooked returns a problem for each file that no pattern matches only because it ends in .yml and not in .yaml, or
// the other way round. What such a file declares does not exist for the daemon, which would delete the documents of its
// views.
func (c *Config) Overlooked() (problems Problems) {
	for _, s := range []struct {
		setting  string
		patterns []string
	}{{"views", c.Views.Files}, {"events.rules", c.Events.Rules}, {"events.folds", c.Events.Folds}, {"events.processes", c.Events.Processes}} {
		read, err := c.files(s.setting, s.patterns)
		if err != nil {
			continue // reported where the files are read
		}
		var found []string
		for _, pattern := range s.patterns {
			for _, file := range c.otherEnding(pattern) {
				if slices.Contains(read, file) || slices.Contains(found, file) {
					continue
				}
				found = append(found, file)
				problems = append(problems, c.Problem(s.setting, fmt.Sprintf("%s is not read: it does not match %q; rename it, or add a pattern for it", file, pattern)))
			}
		}
	}
	return problems
}

// otherEnding returns the files that a pattern would match if it ended in .yml in place of .yaml, or the other way
// round.
func (c *Config) otherEnding(pattern string) []string {
	var found []string
	for _, endings := range [][2]string{{".yaml", ".yml"}, {".yml", ".yaml"}} {
		if stem, ok := strings.CutSuffix(pattern, endings[0]); ok {
			found, _ = c.glob(stem + endings[1]) // the only error is that of the pattern itself
		}
	}
	return found
}
