package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestRelativeFileReference(t *testing.T) {
	for _, c := range []struct {
		name, beside, working, want string
	}{
		{"beside the configuration", "a", "", "a"},
		{"in the working directory", "", "b", ""},
		{"in both", "a", "b", "a"},
		{"in neither", "", "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			t.Chdir(t.TempDir())
			t.Setenv("DATABASE_URL", "postgres://h/db")
			file, beside := filepath.Join(dir, "lanternist.yaml"), filepath.Join(dir, "api-token")
			for name, text := range map[string]string{file: minimal + "http: {token: '${file:api-token}'}\n", beside: c.beside, "api-token": c.working} {
				if text == "" {
					continue
				}
				if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			if cfg, _ := LoadClient(file); cfg.HTTP.Token.Reveal() != c.want {
				t.Errorf("a client has the token %q, want %q", cfg.HTTP.Token.Reveal(), c.want)
			}
			cfg, err := Load(file)
			if c.want == "" {
				if err == nil || !strings.Contains(err.Error(), "http.token: open "+beside) {
					t.Errorf("got %v, want an error that names %s", err, beside)
				}
				return
			}
			if err != nil || cfg.HTTP.Token.Reveal() != c.want {
				t.Fatalf("token %q, %v; want %q", cfg.HTTP.Token.Reveal(), err, c.want)
			}
		})
	}
}

func TestByteOrderMarkIsNamed(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("marked", []byte("\ufeffredis://h"), 0o600); err != nil {
		t.Fatal(err)
	}
	const want = "marked begins with a byte-order mark"
	env := func(string) (string, bool) { return "postgres://h/db", true }
	cfg, err := Parse("a.yaml", []byte(minimal+"http: {token: '${file:marked}'}\n"), env)
	if err != nil || !strings.Contains(cfg.Warnings().Error(), want) || cfg.HTTP.Token.Reveal() != "\ufeffredis://h" {
		t.Errorf("a token: %v, with the warnings %v", err, cfg.Warnings())
	}
	if _, err := Parse("a.yaml", []byte(minimal+"redis: {url: '${file:marked}'}\n"), env); !strings.Contains(fmt.Sprint(err), want) || strings.Contains(err.Error(), "\n") {
		t.Errorf("a URL: %v", err)
	}
}
