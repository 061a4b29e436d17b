package daemon

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
)

const (
	viewWithoutRules = "view: orders\nfrom: public.orders\nfields: {id: , note: }\ncache: {}\n"
	viewWithRules    = viewWithoutRules + "access: [{rule: owner, rows: {id: user.id}, fields: all}]\n"
)

func TestSaveViewKeepsOtherViews(t *testing.T) {
	const rest = "\nfrom: public.orders\nfields: {id: }\nsearch: {}\n"
	const both = "view: a" + rest + "---\nview: b" + rest
	for _, c := range []struct{ pattern, view, want string }{
		{"*.yml", "c", "c.yml"},
		{"*.yml", "a", "both.yml declares view b"},
		{"*.yml", "both", "both.yml declares view a"},
		{"both.yml", "c", "views.files has no pattern"},
	} {
		cfg := &config.Config{Dir: t.TempDir(), Views: config.Views{Files: []string{c.pattern}}}
		existing := filepath.Join(cfg.Dir, "both.yml")
		if err := os.WriteFile(existing, []byte(both), 0o600); err != nil {
			t.Fatal(err)
		}
		got, err := SaveView(cfg, c.view, "view: "+c.view+rest, true)
		if err != nil {
			got = err.Error()
		}
		if kept, _ := os.ReadFile(existing); !strings.HasPrefix(got, c.want) || string(kept) != both {
			t.Errorf("%+v: %s; the existing file has %q", c, got, kept)
		}
	}
}

func TestSaveViewKeepsRules(t *testing.T) {
	cfg := &config.Config{Dir: t.TempDir(), Views: config.Views{Files: []string{"*.yaml"}}}
	if err := os.WriteFile(filepath.Join(cfg.Dir, "orders.yaml"), []byte(viewWithRules), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := SaveView(cfg, "orders", viewWithoutRules, true); err == nil || !strings.Contains(err.Error(), "would be lost") {
		t.Errorf("a text without rules: %v", err)
	}
	if _, err := SaveView(cfg, "orders", viewWithRules+"search: {}\n", true); err != nil {
		t.Errorf("a text with rules: %v", err)
	}
}
