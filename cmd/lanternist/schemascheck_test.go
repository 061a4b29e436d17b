package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/test/devstack"
)

// repository returns a user's repository with the shop's contracts and a configuration. The configuration's secrets are
// not set.
func repository(t *testing.T) (dir string, git func(args ...string)) {
	t.Helper()
	dir = t.TempDir()
	if err := os.CopyFS(filepath.Join(dir, "events"), shop.Events()); err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(dir, "lanternist.yaml"), "source: {url: \"${NOT_IN_CI}\", tables: [public.orders]}\nviews: [v.yaml]\nevents: {contracts: {dir: events}}\n")
	git = func(args ...string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "git", append([]string{"-C", dir, "-c", "user.name=t", "-c", "user.email=t@example.com", "-c", "commit.gpgsign=false"}, args...)...)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("git %q: %v\n%s", args, err, out)
		}
	}
	return dir, git
}

func write(t *testing.T, file, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// TestSchemasCheck runs in a repository without secrets, database or daemon. The check must find changes of released
// versions, against a revision and against a folder, and a version that breaks readers.
func TestSchemasCheck(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		devstack.Missing(t, "git", err)
	}
	dir, git := repository(t)
	config, shipped := filepath.Join(dir, "lanternist.yaml"), filepath.Join(dir, "events", "order.shipped")
	check := func(code int, want string, args ...string) {
		t.Helper()
		got, stdout, stderr := lanternist(append([]string{"schemas", "check", "--config", config}, args...)...)
		if got != code || !strings.Contains(stdout+stderr, want) {
			t.Errorf("%q: exit %d, want %d with %q\n%s%s", args, got, code, want, stdout, stderr)
		}
	}
	git("init", "-q")
	git("commit", "-q", "--allow-empty", "-m", "nothing yet")
	check(exitOK, "Nothing is wrong: 4 event types, 7 versions.")
	check(exitOK, "Nothing is wrong", "--against", "HEAD")
	git("add", "-A")
	git("commit", "-q", "-m", "released")
	released := filepath.Join(t.TempDir(), "released")
	if err := os.CopyFS(released, shop.Events()); err != nil {
		t.Fatal(err)
	}
	check(exitOK, "Nothing is wrong", "--against", "HEAD")
	check(exitBadInput, "neither a directory nor a revision", "--against", "v9.9")

	write(t, filepath.Join(shipped, "v1.json"), `{"type": "object", "properties": {"order_id": {"type": "string"}}}`)
	for _, against := range []string{"HEAD", released} {
		check(exitBadInput, "order.shipped v1 was released and has changed", "--against", against)
	}
	git("checkout", "-q", "--", "events")
	write(t, filepath.Join(shipped, "v3.json"), "{\"type\": \"object\",\n\"properties\": {\"order_id\": {\"type\": \"string\"}}}")
	check(exitBadInput, filepath.Join(shipped, "v3.json")+`:2: order.shipped v3 does not read v2: {"customer_id":7,"order_id":42,"ship_to":"0d9e1f2a-3b4c-4d5e-8f60-718293a4b5c6"}: at '/order_id': got number, want string`, "--against", "HEAD")
	write(t, filepath.Join(shipped, "v3.json"), "{")
	check(exitBadInput, "v3.json:1: JSON: the file ends too early")

	code, stdout, _ := lanternist("schemas", "check", "--config", config, "--json")
	var report contractsReport
	if err := json.Unmarshal([]byte(stdout), &report); err != nil || code != exitBadInput || len(report.Problems) != 1 || len(report.Readings) == 0 {
		t.Errorf("exit %d: %v\n%s", code, err, stdout)
	}
	check(exitOK, "Nothing is wrong", "--dir", released)
	write(t, config, "source: {url: \"${NOT_IN_CI}\"}\nevents: {contracts: {dir: events, compatibility: backwards}}\n")
	check(exitBadInput, `events.contracts.compatibility is "backwards"`)
	write(t, config, "source: {url: \"${NOT_IN_CI}\"}\n")
	check(exitBadInput, "--dir")
}

// TestSchemasDiff compares two versions of a type, from files alone.
func TestSchemasDiff(t *testing.T) {
	dir, _ := repository(t)
	config := filepath.Join(dir, "lanternist.yaml")
	write(t, config, "source: {url: postgres://localhost/shop, tables: [public.orders]}\nviews: [v.yaml]\nevents: {contracts: {dir: events}}\n")
	for _, test := range []struct {
		code int
		args []string
		want string
	}{
		{exitOK, []string{"order.placed"}, `/customer is new: `},
		{exitOK, []string{"order.placed"}, "order.placed v3 reads v2, through casts"},
		{exitOK, []string{"order.placed", "1", "2"}, `/currency is new: {"enum":["CHF","EUR","PLN"]}`},
		{exitBadInput, []string{"order.placed", "1", "4"}, "it has versions 1 to 3"},
		{exitBadInput, []string{"order.plced"}, `did you mean "order.placed"?`},
		{exitBadInput, []string{"payment.received"}, "nothing before version 1"},
	} {
		code, stdout, stderr := lanternist(append([]string{"schemas", "diff", "--config", config}, test.args...)...)
		if code != test.code || !strings.Contains(stdout+stderr, test.want) {
			t.Errorf("%q: exit %d, want %d with %q\n%s%s", test.args, code, test.code, test.want, stdout, stderr)
		}
	}
}

// TestSchemasWithoutDaemon checks that declared types are listed before any daemon has run.
func TestSchemasWithoutDaemon(t *testing.T) {
	dir, _ := repository(t)
	config := filepath.Join(dir, "lanternist.yaml")
	write(t, config, "source: {url: postgres://localhost/shop, tables: [public.orders]}\nhttp: {listen: \"127.0.0.1:1\"}\nviews: [v.yaml]\nevents: {contracts: {dir: events}}\n")
	for _, test := range []struct {
		code int
		args []string
		want string
	}{
		{exitOK, []string{"list"}, "payment.received  1        0           backward       A payment for an order has been settled"},
		{exitOK, []string{"list", "--types"}, "order.placed      3        declared"},
		{exitOK, []string{"show", "order.placed"}, "version 1, deprecated: it knows no currency"},
		{exitOK, []string{"show", "order.placed", "--version", "2"}, `"title": "A customer has placed an order"`},
		{exitBadInput, []string{"show", "order.placed", "--version", "9"}, "schemas list --types"},
		{exitBadInput, []string{"show", "order.place"}, "schemas list"},
		{exitOK, []string{"export", "--asyncapi"}, `"#/components/messages/order.placed.v3"`},
	} {
		code, stdout, stderr := lanternist(append(append([]string{"schemas"}, test.args...), "--config", config)...)
		if code != test.code || !strings.Contains(stdout+stderr, test.want) {
			t.Errorf("%q: exit %d, want %d with %q\n%s%s", test.args, code, test.code, test.want, stdout, stderr)
		}
	}
}
