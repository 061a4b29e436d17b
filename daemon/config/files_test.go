package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestOtherEndings checks that files which end in .yml are not ignored silently beside a pattern for .yaml.
func TestOtherEndings(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"views/a.yaml", "views/b.yml", "rules/r.yaml", "folds/f.yml", "folds/notes.txt"} {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		views []string
		want  string // of what is overlooked; "" for nothing
	}{
		{[]string{"views/*.yaml"}, filepath.Join(dir, "views/b.yml") + ` is not read: it does not match "views/*.yaml"`},
		{[]string{"views/*.yaml", "views/*.yml"}, ""},
		{[]string{"views/*.yaml", "views/b.yml"}, ""},
		{[]string{"views/*.yml"}, filepath.Join(dir, "views/a.yaml") + ` is not read: it does not match "views/*.yml"`},
		{[]string{"views/*"}, ""},
		{[]string{"views/a.yaml"}, ""},
	} {
		cfg := &Config{Dir: dir, File: "l.yaml", Views: Views{Files: c.views}}
		switch got := cfg.Overlooked(); {
		case c.want == "" && len(got) > 0:
			t.Errorf("%v: %v", c.views, got)
		case c.want != "" && (len(got) != 1 || !strings.Contains(got[0].Text, c.want)):
			t.Errorf("%v: got %v, want %s", c.views, got, c.want)
		}
	}
	cfg := &Config{Dir: dir, File: "l.yaml", Events: Events{Folds: []string{"folds/*.yaml"}}}
	if _, err := cfg.FoldFiles(); err == nil || !strings.Contains(err.Error(), "did you mean "+filepath.Join(dir, "folds/f.yml")) {
		t.Errorf("no file matches, and the message is %v", err)
	}
}

func TestFilesOfOtherProgramsAreLeftOut(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"a.yaml", ".b.yaml", ".#a.yaml", "._a.yaml"} {
		if err := os.WriteFile(name, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for pattern, want := range map[string]string{"*.yaml": ".b.yaml a.yaml", "._a.yaml": "._a.yaml"} {
		files, err := (&Config{Dir: "."}).files("views", []string{pattern})
		if got := strings.Join(files, " "); got != want || err != nil {
			t.Errorf("%s matches %s, %v; want %s", pattern, got, err, want)
		}
	}
}
