package devstack

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/servers"
)

// ElasticMQVersion is the version of the server that ElasticMQ starts.
const ElasticMQVersion = "1.7.1"

// ElasticMQ starts a server with the protocol and the limits of Amazon SQS, and returns its URL. It ends with the test.
func ElasticMQ(t testing.TB) string { return ownServer(t, "ElasticMQ", newElasticMQ).URL() }

func newElasticMQ(ctx context.Context, h *servers.Host) (*servers.Daemon, error) {
	java, libraries, err := servers.JavaProgram(ctx, h, "org.elasticmq:elasticmq-server_2.13:"+ElasticMQVersion)
	if err != nil {
		return nil, err
	}
	dir, err := h.Subdir("elasticmq")
	if err != nil {
		return nil, err
	}
	name := UniqueName() // of a queue that distinguishes this server from another one on the port
	return servers.StartDaemon(ctx, h, servers.Spec{
		Name: "elasticmq",
		Dir:  dir,
		Command: func(ports []int) *exec.Cmd {
			options := append(servers.JavaQuickStart(), "-Xmx128m", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Djava.io.tmpdir="+dir)
			for setting, value := range map[string]string{
				"node-address.host": "127.0.0.1", "node-address.port": fmt.Sprint(ports[0]), "rest-sqs.bind-hostname": "127.0.0.1",
				"rest-sqs.bind-port": fmt.Sprint(ports[0]), "rest-sqs.sqs-limits": "strict", "rest-stats.enabled": "false", "queues." + name + ".fifo": "false",
			} {
				options = append(options, "-D"+setting+"="+value)
			}
			return exec.Command(filepath.Join(java, "bin", "java"), append(options, "-cp", filepath.Join(libraries, "*"), "org.elasticmq.server.Main")...)
		},
		Ready:       answers("/?Action=ListQueues", name),
		ReadyWithin: 2 * time.Minute,
	})
}

// answers returns a check for Spec.Ready. It passes if the answer to a GET of path on the first port contains text.
func answers(path, text string) func(context.Context, []int, int) error {
	return func(ctx context.Context, ports []int, _ int) error {
		a, err := Exchange(ctx, servers.HTTPClient, http.MethodGet, "http://"+servers.Loopback(ports[0])+path, nil, nil)
		if err == nil && !strings.Contains(string(a.Body), text) {
			return errors.New("another server answers on the port")
		}
		return err
	}
}
