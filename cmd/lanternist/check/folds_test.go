package check

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestMistakesOfProcessesHaveTheirLabel(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"lanternist.yaml": "events: {folds: [fold.yaml], processes: [process.yaml]}\n",
		"fold.yaml":       "fold: orders\n",
		"process.yaml":    "process: checkout\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	problems, _, _, _ := check(t.Context(), filepath.Join(dir, "lanternist.yaml"), &daemonQuery{})
	for file, want := range map[string]string{"fold.yaml:1": "folds", "process.yaml:1": "processes"} {
		found := false
		for _, p := range problems {
			if strings.Contains(p.What, file) {
				if found = true; p.Where != want {
					t.Errorf("%s: %s; want the label %s", p.Where, p.What, want)
				}
			}
		}
		if !found {
			t.Errorf("no problem in %s: %+v", file, problems)
		}
	}
}
