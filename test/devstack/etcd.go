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
	"syscall"
	"time"
)

const etcdVersion = "3.4.16"

// newEtcd starts an etcd of one member. The program comes from the PATH, or else from conda-forge.
func newEtcd(ctx context.Context, h *host, c *cache) (*daemon, error) {
	binary, err := exec.LookPath("etcd")
	if err != nil {
		installed, err := condaPackage(ctx, h, c, "etcd", etcdVersion)
		if err != nil {
			return nil, err
		}
		binary = filepath.Join(installed, "bin", "etcd")
	}
	dir, err := h.subdir("etcd")
	if err != nil {
		return nil, err
	}
	return startDaemon(ctx, h, daemonSpec{
		name:  "etcd",
		ports: 2,
		command: func(ports []int) *exec.Cmd {
			client, peer := "http://"+loopback(ports[0]), "http://"+loopback(ports[1])
			cmd := exec.Command(binary, "--data-dir", "data", "--listen-client-urls", client, "--advertise-client-urls", client,
				"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", "default="+peer)
			cmd.Dir, cmd.Env = dir, serviceEnv(dir)
			return cmd
		},
		ready:       func(ctx context.Context, ports []int, _ int) error { return answers(ctx, ports[0], "/health", "true") },
		url:         func(ports []int) string { return "http://" + loopback(ports[0]) },
		stopSignal:  syscall.SIGTERM,
		endSignal:   syscall.SIGKILL,
		deathSignal: syscall.SIGKILL,
		readyWithin: time.Minute,
		stopWithin:  10 * time.Second,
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
