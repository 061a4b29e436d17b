package sinks

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/devstack/redisstack"
	"github.com/lanternist/lanternist/test/devstack/tlsproxy"
)

func redisCommand(t *testing.T, address string, args ...any) string {
	t.Helper()
	client := redis.NewClient(&redis.Options{Addr: address, Protocol: 2})
	defer client.Close()
	answer, err := client.Do(t.Context(), args...).Text()
	if err != nil {
		t.Fatalf("%v: %v", args, err)
	}
	return answer
}

// startRedisWithTLS returns the address of a Redis with the default TLS settings, which require a client certificate.
func startRedisWithTLS(t *testing.T, ca *tlsproxy.Authority, cluster bool) string {
	t.Helper()
	options := &servers.RedisOptions{Program: "redis-server", Cluster: cluster}
	plain := strings.TrimPrefix(devstack.PrivateStack(t, servers.Options{Redis: options}).Redis(), "redis://")
	ports, err := servers.FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	cert, key := ca.Issue("redis")
	for _, file := range []string{cert, key, ca.File} { // the server may run as another user
		dir := filepath.Dir(file)
		if err := errors.Join(os.Chmod(file, 0o644), os.Chmod(dir, 0o755), os.Chmod(filepath.Dir(dir), 0o755)); err != nil {
			t.Fatal(err)
		}
	}
	redisCommand(t, plain, "CONFIG", "SET", "tls-cert-file", cert, "tls-key-file", key, "tls-ca-cert-file", ca.File,
		"tls-port", ports[0], "tls-cluster", "yes")
	if cluster {
		redisCommand(t, plain, "CONFIG", "SET", "cluster-announce-tls-port", ports[0])
		redisCommand(t, plain, "CLUSTER", "ADDSLOTSRANGE", 0, 16383)
	}
	return fmt.Sprintf("127.0.0.1:%d", ports[0])
}

func TestRedisWithClientCertificate(t *testing.T) {
	ca := tlsproxy.NewAuthority(t)
	single, node := startRedisWithTLS(t, ca, false), startRedisWithTLS(t, ca, true)
	sentinel := redisstack.Sentinel(t).Addrs()[0]
	host, port, _ := net.SplitHostPort(single)
	redisCommand(t, sentinel, "SENTINEL", "MONITOR", "tls", host, port, 1)
	sentinel = tlsproxy.StartWith(t, sentinel, ca.Server(tls.RequireAndVerifyClientCert))

	cert, key := ca.Issue("lanternist")
	trust := fmt.Sprintf("ca_file: %q, ", ca.File)
	identity := fmt.Sprintf("cert_file: %q, key_file: %q", filepath.Base(cert), filepath.Base(key))
	check := func(url, settings string) error {
		cfg, err := parseWith(filepath.Dir(cert), fmt.Sprintf("redis: {url: %q, %s}", url, settings))
		if err != nil {
			t.Fatal(err)
		}
		client, err := CacheClient(cfg, nil, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		return errors.Join(client.Check(t.Context()), client.Close())
	}
	misnamed := strings.NewReplacer(host, "localhost").Replace // no certificate has this name
	for url, valid := range map[string]bool{
		"rediss://" + single:                                 true,
		"rediss+cluster://" + node:                           true,
		"rediss+sentinel://" + sentinel + "?master_name=tls": true,

		"rediss://" + misnamed(single):                                 false,
		"rediss+cluster://" + misnamed(node):                           false,
		"rediss+sentinel://" + misnamed(sentinel) + "?master_name=tls": false,

		"rediss+cluster://" + misnamed(node) + "?addr=" + node:                          true,
		"rediss+sentinel://" + misnamed(sentinel) + "?master_name=tls&addr=" + sentinel: true,
	} {
		if err := check(url, trust+identity); (err == nil) != valid {
			t.Errorf("%s: %v", url, err)
		}
		for _, only := range []string{trust, identity} {
			if err := check(url, only); !errors.Is(err, sink.ErrUnanswered) {
				t.Errorf("%s with only %s: want an unreadable sink, got %v", url, only, err)
			}
		}
	}
}
