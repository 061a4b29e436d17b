package sinks

import (
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/test/devstack/redisstack"
	"github.com/lanternist/lanternist/test/devstack/tlsproxy"
)

// parseWith returns a configuration in dir that has a source and the given sections.
func parseWith(dir, sections string) (*config.Config, error) {
	text := "source: {url: \"postgres://source.invalid/shop\", tables: [public.*]}\n" + sections + "\nviews: [views/*.yaml]"
	return config.Parse(filepath.Join(dir, "lanternist.yaml"), []byte(text), os.LookupEnv)
}

func TestRedisWithPrivateAuthority(t *testing.T) {
	server, err := url.Parse(redisstack.Keys(t).URL())
	if err != nil {
		t.Fatal(err)
	}
	var caFile string
	server.Scheme = "rediss"
	server.Host, caFile = tlsproxy.Start(t, server.Host)
	for _, file := range []string{"", filepath.Base(caFile)} {
		cfg, err := parseWith(filepath.Dir(caFile), fmt.Sprintf("redis: {url: %q, ca_file: %q}", server, file))
		if err != nil {
			t.Fatal(err)
		}
		client, err := CacheClient(cfg, nil, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(client.Check(t.Context()), client.Close()); (err == nil) != (file != "") {
			t.Errorf("with ca_file %q: %v", file, err)
		}
	}
}
