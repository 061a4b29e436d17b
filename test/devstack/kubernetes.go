package devstack

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/servers"
)

const (
	helmVersion       = "4.2.0"
	kubernetesVersion = "1.34.3"
)

// Helm returns the path of the program helm, from conda-forge.
func Helm(t testing.TB) string {
	t.Helper()
	return forTest(t, "helm", func(ctx context.Context, h *servers.Host) (string, error) {
		dir, err := servers.CondaPackage(ctx, h, "kubernetes-helm", helmVersion)
		return filepath.Join(dir, "bin", "helm"), err
	})
}

// APIServer is the API server of Kubernetes on loopback. It has no controllers and no nodes, so it runs no pods.
type APIServer struct {
	URL    string
	CAFile string
	Token  string // of an administrator
}

// Kubernetes starts an API server and its etcd for one test.
func Kubernetes(t testing.TB) *APIServer {
	t.Helper()
	return forTest(t, "kube-apiserver", newAPIServer)
}

func newAPIServer(ctx context.Context, h *servers.Host) (*APIServer, error) {
	installed, err := servers.CondaPackage(ctx, h, "kubernetes-server", kubernetesVersion)
	if err != nil {
		return nil, err
	}
	etcd, err := newEtcd(ctx, h)
	if err != nil {
		return nil, err
	}
	dir, err := h.Subdir("kubernetes")
	if err != nil {
		return nil, err
	}
	s := &APIServer{CAFile: filepath.Join(dir, "apiserver.crt"), Token: rand.Text()}
	if err := os.WriteFile(filepath.Join(dir, "tokens.csv"), []byte(s.Token+",test,test,system:masters\n"), 0o644); err != nil {
		return nil, err
	}
	_, err = servers.StartDaemon(ctx, h, servers.Spec{
		Name: "kube-apiserver",
		Dir:  dir,
		Command: func(ports []int) *exec.Cmd {
			s.URL = "https://" + servers.Loopback(ports[0])
			// The server makes its own certificate and key. It publishes no endpoint, because that cannot be on loopback.
			return exec.Command(filepath.Join(installed, "bin", "kube-apiserver"), "--etcd-servers="+etcd.URL(),
				"--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--secure-port="+strconv.Itoa(ports[0]),
				"--endpoint-reconciler-type=none", "--cert-dir=.", "--token-auth-file=tokens.csv", "--authorization-mode=RBAC",
				"--service-account-issuer="+s.URL, "--service-account-key-file=apiserver.key",
				"--service-account-signing-key-file=apiserver.key", "--service-cluster-ip-range=192.0.2.0/24")
		},
		Ready: func(ctx context.Context, _ []int, _ int) error {
			_, err := s.Call(ctx, http.MethodGet, "/readyz", "")
			return err
		},
		URL:         func([]int) string { return s.URL },
		ReadyWithin: 3 * time.Minute,
	})
	return s, err
}

// Call sends a request with a body in JSON, and returns the answer. The body of a PATCH is a merge patch.
func (s *APIServer) Call(ctx context.Context, method, path, body string) (string, error) {
	certificate, err := os.ReadFile(s.CAFile)
	if err != nil {
		return "", err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(certificate) {
		return "", errors.New(s.CAFile + " has no certificate")
	}
	header := http.Header{"Authorization": {"Bearer " + s.Token}}
	if method == http.MethodPatch {
		header.Set("Content-Type", "application/merge-patch+json")
	}
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}}
	a, err := Exchange(ctx, client, method, s.URL+path, header, strings.NewReader(body))
	if err == nil && a.Code >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s %s: %s: %s", method, path, a.Status, a.Body)
	}
	return string(a.Body), err
}
