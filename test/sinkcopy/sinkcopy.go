// Package sinkcopy saves the state of a sink, and puts it back while a daemon uses the sink. Each function copies what
// exists under a prefix or in a schema, and returns the function that restores it. That may be called any number of times.
package sinkcopy

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
)

// patience is how long an attempt is repeated that conflicts with a change by the daemon.
const patience = 2 * time.Minute

// Redis copies keys in one step, and restores them in one step.
func Redis(t *testing.T, url, prefix string) (restore func()) {
	t.Helper()
	run := func(script string, args ...any) []any {
		options, err := redis.ParseURL(url)
		if err != nil {
			t.Fatal(err)
		}
		options.ReadTimeout = patience
		client := redis.NewClient(options)
		defer client.Close()
		answer, err := client.Eval(t.Context(), script, nil, append([]any{prefix + "*"}, args...)...).Slice()
		if err != nil {
			t.Fatal(err)
		}
		return answer
	}
	pairs := run(`local pairs = {}
		for _, key in ipairs(redis.call('KEYS', ARGV[1])) do
			pairs[#pairs + 1] = key
			pairs[#pairs + 1] = redis.call('DUMP', key)
		end
		return pairs`)
	return func() {
		run(`for _, key in ipairs(redis.call('KEYS', ARGV[1])) do redis.call('DEL', key) end
			for i = 2, #ARGV, 2 do redis.call('RESTORE', ARGV[i], 0, ARGV[i + 1]) end
			return {}`, pairs...)
	}
}

// Postgres dumps a schema, and restores it in one transaction. The daemon's connections stay open, unless they hold a lock.
func Postgres(t *testing.T, url, schema string) (restore func()) {
	t.Helper()
	run := func(input, program string, args ...string) (output []byte) {
		devstack.Eventually(t, patience, func() (err error) {
			var messages strings.Builder
			cmd := exec.CommandContext(t.Context(), program, append(args, url)...)
			cmd.Stdin, cmd.Stderr = strings.NewReader(input), &messages
			if output, err = cmd.Output(); err == nil || strings.Contains(messages.String(), "no matching schemas") {
				return nil
			}
			ended, _ := exec.CommandContext(t.Context(), "psql", "-Xc", `SELECT pg_terminate_backend(pid) FROM pg_locks l JOIN pg_class c ON c.oid = l.relation
				WHERE l.database = (SELECT oid FROM pg_database WHERE datname = current_database()) AND c.relnamespace = to_regnamespace('`+schema+`')`, url).CombinedOutput()
			return fmt.Errorf("%s: %w: %s%s", program, err, messages.String(), ended)
		})
		return output
	}
	dump := run("", "pg_dump", "--lock-wait-timeout=1s", "--no-publications", "--schema="+schema)
	return func() {
		run("SET lock_timeout = '1s'; DROP SCHEMA IF EXISTS "+schema+" CASCADE;\n"+string(dump), "psql", "-Xq", "-1", "-f-", "-vON_ERROR_STOP=1")
	}
}

// Elasticsearch clones the indices, which refuse writes meanwhile. To restore them, it deletes all indices with the prefix,
// and clones the copies with their aliases. url is that of the shared cluster.
func Elasticsearch(t *testing.T, url, prefix string) (restore func()) {
	t.Helper()
	c, aside := cluster{t, url}, devstack.Elasticsearch(t).Prefix()
	var saved indices
	devstack.Eventually(t, patience, func() (err error) {
		if err = c.deleteAll(aside); err == nil {
			saved, err = c.list(prefix)
		}
		for index := range saved {
			if err == nil {
				err = c.copyAside(index, aside+index)
			}
		}
		return err
	})
	return func() {
		devstack.Eventually(t, patience, func() error {
			err := c.deleteAll(prefix)
			for index, about := range saved {
				if err == nil {
					err = c.call(http.MethodPost, "/"+aside+index+"/_clone/"+index, object{"aliases": about.Aliases, "settings": writable}, nil)
				}
			}
			return err
		})
	}
}

type (
	object  = map[string]any
	indices map[string]struct{ Aliases json.RawMessage }
)

var writable = object{"index.blocks.write": nil}

type cluster struct {
	t   *testing.T
	url string
}

func (c cluster) list(prefix string) (all indices, err error) {
	err = c.call(http.MethodGet, "/"+prefix+"*?expand_wildcards=all", nil, &all)
	return all, err
}

func (c cluster) deleteAll(prefix string) error {
	all, err := c.list(prefix)
	for index := range all {
		if err == nil {
			err = c.call(http.MethodDelete, "/"+index+"?ignore_unavailable=true", nil, nil)
		}
	}
	return err
}

func (c cluster) copyAside(index, name string) error {
	if err := c.call(http.MethodPut, "/"+index+"/_block/write", nil, nil); err != nil {
		return err
	}
	cloned := c.call(http.MethodPost, "/"+index+"/_clone/"+name, object{}, nil)
	if err := c.call(http.MethodPut, "/"+index+"/_settings", writable, nil); err != nil {
		return err
	}
	return cloned
}

func (c cluster) call(method, path string, body, into any) error {
	var text bytes.Buffer
	if body != nil {
		if err := json.NewEncoder(&text).Encode(body); err != nil {
			return err
		}
	}
	a, err := devstack.Exchange(c.t.Context(), servers.HTTPClient, method, c.url+path, http.Header{"Content-Type": {"application/json"}}, &text)
	switch {
	case err != nil:
		return err
	case a.Code != http.StatusOK:
		return fmt.Errorf("%s %s: %s: %s", method, path, a.Status, a.Body)
	case into != nil:
		return json.Unmarshal(a.Body, into)
	}
	return nil
}
