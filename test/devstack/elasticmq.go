package devstack

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/servers"
)

// ElasticMQVersion is the version of the server that ElasticMQ starts.
const ElasticMQVersion = "1.7.1"

// ElasticMQ starts a server with the protocol and the limits of Amazon SQS, and returns its URL. It ends with the test.
func ElasticMQ(t testing.TB) string { return ownServer(t, "ElasticMQ", newElasticMQ).URL() }

func newElasticMQ(ctx context.Context, h *servers.Host, c *servers.Cache) (*servers.Daemon, error) {
	java, err := servers.JavaHome(ctx, h.Account)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", servers.ErrUnavailable, err)
	}
	libraries, err := servers.MavenLibraries(ctx, h, c, "org.elasticmq:elasticmq-server_2.13:"+ElasticMQVersion)
	if err != nil {
		return nil, err
	}
	dir, err := h.Subdir("elasticmq")
	if err != nil {
		return nil, err
	}
	name := UniqueName() // of a queue that distinguishes this server from another one on the port
	return servers.StartDaemon(ctx, h, servers.Spec{
		Name:  "elasticmq",
		Ports: 1,
		Command: func(ports []int) *exec.Cmd {
			options := append(servers.JavaQuickStart(), "-Xmx128m", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Djava.io.tmpdir="+dir)
			for setting, value := range map[string]string{
				"node-address.host": "127.0.0.1", "node-address.port": fmt.Sprint(ports[0]), "rest-sqs.bind-hostname": "127.0.0.1",
				"rest-sqs.bind-port": fmt.Sprint(ports[0]), "rest-sqs.sqs-limits": "strict", "rest-stats.enabled": "false", "queues." + name + ".fifo": "false",
			} {
				options = append(options, "-D"+setting+"="+value)
			}
			cmd := exec.Command(filepath.Join(java, "bin", "java"), append(options, "-cp", filepath.Join(libraries, "*"), "org.elasticmq.server.Main")...)
			cmd.Dir, cmd.Env = dir, servers.ServiceEnv(dir)
			return cmd
		},
		Ready: func(ctx context.Context, ports []int, _ int) error {
			return answers(ctx, ports[0], "/?Action=ListQueues", name)
		},
		URL:         func(ports []int) string { return "http://" + servers.Loopback(ports[0]) },
		StopSignal:  syscall.SIGTERM,
		EndSignal:   syscall.SIGKILL,
		DeathSignal: syscall.SIGKILL,
		ReadyWithin: 2 * time.Minute,
		StopWithin:  10 * time.Second,
	})
}

// answers returns nil if the answer to a request contains a text.
func answers(ctx context.Context, port int, path, text string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+servers.Loopback(port)+path, nil)
	if err != nil {
		return err
	}
	resp, err := servers.HTTPClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, 64<<10))
	if err != nil {
		return err
	}
	if !strings.Contains(string(body), text) {
		return errors.New("another server answers on the port")
	}
	return nil
}
