package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/httpapi/access"
)

// TestKeysNew checks that the printed settings are valid, and belong to the printed key.
func TestKeysNew(t *testing.T) {
	code, stdout, stderr := lanternist("keys", "new", "mailer", "--scope", "queue:mail", "--scope", "monitor")
	key := regexp.MustCompile(`lnt_[0-9a-f]{64}`).FindString(stdout)
	_, section, found := strings.Cut(stdout, "\naccess:")
	if code != exitOK || key == "" || !found {
		t.Fatalf("exit code %d\n%s%s", code, stdout, stderr)
	}
	const rest = "source: {url: postgres://localhost/shop, tables: [public.orders]}\nviews: [v.yaml]\naccess:"
	cfg, err := config.Parse("l.yaml", []byte(rest+section), nil)
	if err != nil {
		t.Fatal(err)
	}
	if keys, _, _ := cfg.Access.Resolve(); keys[0].Hashes[0] != access.HashOf(key) || !keys[0].Principal.Has("queue:mail") {
		t.Errorf("the settings do not belong to the key:\n%s", stdout)
	}
	if _, again, _ := lanternist("keys", "new", "mailer", "--json"); strings.Contains(again, key) || !strings.Contains(again, `"key": "lnt_`) {
		t.Errorf("the second key: %s", again)
	}
	code, stdout, stderr = lanternist("keys", "new", "token", "--scope", "all")
	if code != exitBadInput || stdout != "" || !strings.Contains(stderr, "reserved") || !strings.Contains(stderr, `"all" is not a scope`) {
		t.Errorf("a bad name and scope: exit code %d\n%s%s", code, stdout, stderr)
	}
}
