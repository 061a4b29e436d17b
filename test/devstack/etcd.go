package devstack

import (
	"context"
	"os/exec"
	"path/filepath"

	"github.com/lanternist/lanternist/internal/servers"
)

const etcdVersion = "3.4.16"

// newEtcd starts an etcd of one member. The program comes from the PATH, or else from conda-forge.
func newEtcd(ctx context.Context, h *servers.Host) (*servers.Daemon, error) {
	binary, err := exec.LookPath("etcd")
	if err != nil {
		installed, err := servers.CondaPackage(ctx, h, "etcd", etcdVersion)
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
