package devstack

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"path/filepath"

	"github.com/lanternist/lanternist/internal/servers"
)

const etcdVersion = "3.4.16"

// newEtcd starts an etcd of one member. The program comes from the PATH, or else from conda-forge.
func newEtcd(ctx context.Context, h *servers.Host, c *servers.Cache) (*servers.Daemon, error) {
	binary, err := exec.LookPath("etcd")
	if err != nil {
		installed, err := servers.CondaPackage(ctx, h, c, "etcd", etcdVersion)
		if err != nil {
			return nil, err
		}
		binary = filepath.Join(installed, "bin", "etcd")
	}
	return servers.StartDaemon(ctx, h, servers.Spec{
		Name:  "etcd",
		Ports: 2,
		Command: func(ports []int) *exec.Cmd {
			client, peer := "http://"+servers.Loopback(ports[0]), "http://"+servers.Loopback(ports[1])
			return exec.Command(binary, "--data-dir", "data", "--listen-client-urls", client, "--advertise-client-urls", client,
				"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", "default="+peer)
		},
		Ready: answers("/health", "true"),
	})
}

// callJSON sends body as JSON, unless it is nil. It returns the answer, and an error for any status but 200.
func callJSON(ctx context.Context, method, url string, body any) ([]byte, error) {
	var encoded bytes.Buffer
	if body != nil {
		if err := json.NewEncoder(&encoded).Encode(body); err != nil {
			return nil, err
		}
	}
	req, err := http.NewRequestWithContext(ctx, method, url, &encoded)
	if err != nil {
		return nil, err
	}
	req.Close = true
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	if err == nil && res.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s: %s: %s", method, url, res.Status, text)
	}
	return text, err
}
