package devstack

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/servers"
)

// MotoVersion is the version of the imitation that Moto starts.
const MotoVersion = "5.2.7"

// motoNeeds are the libraries that moto needs for messaging.
var motoNeeds = strings.Fields(`
	blinker==1.9.0 boto3==1.45.7 botocore==1.45.7 certifi==2026.10.19.post1 cffi==2.1.1 charset-normalizer==3.5.3 click==8.5.1
	cryptography==51.0.1 flask==3.1.3 flask-cors==6.0.5 idna==3.22 itsdangerous==2.2.0 jinja2==3.1.6 jmespath==1.1.0
	jsonpath-ng==1.18.0 markupsafe==3.0.4 pycparser==3.12 python-dateutil==4.0.0 pyyaml==6.0.5 requests==2.34.2 responses==0.26.3
	s3transfer==0.19.5 six==1.17.0 urllib3==2.8.1 werkzeug==3.1.9 xmltodict==1.1.1`)

// Moto starts an imitation of Amazon's services, such as SNS, Kinesis and EventBridge, and returns its URL. It ends with
// the test.
func Moto(t testing.TB) string { return ownServer(t, "moto", newMoto).URL() }

func newMoto(ctx context.Context, h *servers.Host) (*servers.Daemon, error) {
	python, err := findPython(ctx, h.Account)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", servers.ErrUnavailable, err)
	}
	libraries, err := h.CachedFolder("moto-"+MotoVersion+"-"+filepath.Base(python), func(to string) error {
		h.Progress("installing moto " + MotoVersion + " with pip (85 MiB, once)")
		args := []string{"-m", "pip", "install", "-q", "--no-deps", "--only-binary=:all:", "--target", to, "moto==" + MotoVersion}
		return h.Run(ctx, exec.Command(python, append(args, motoNeeds...)...))
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", servers.ErrUnavailable, err)
	}
	return servers.StartDaemon(ctx, h, servers.Spec{
		Name: "moto",
		Command: func(ports []int) *exec.Cmd {
			cmd := exec.Command(python, "-m", "moto.server", "-H", "127.0.0.1", "-p", strconv.Itoa(ports[0]))
			cmd.Env = []string{"PYTHONPATH=" + libraries}
			return cmd
		},
		Ready:       answers("/moto-api/data.json", "{"),
		ReadyWithin: 2 * time.Minute,
	})
}

// findPython returns a Python with pip that the services' user can run. It follows links, because that user may not reach
// them. The file's name then has the version, on which installed libraries depend.
func findPython(ctx context.Context, acc *servers.Account) (string, error) {
	reasons := []error{errors.New("no Python with pip")}
	for _, name := range []string{"python3", "/usr/local/bin/python3", "/usr/bin/python3"} {
		path, err := exec.LookPath(name)
		if err != nil {
			reasons = append(reasons, err)
			continue
		}
		if real, err := filepath.EvalSymlinks(path); err != nil || !acc.CanReach(real) {
			reasons = append(reasons, fmt.Errorf("%s cannot be reached by user %s", path, acc.Name))
		} else if out, err := exec.CommandContext(ctx, real, "-m", "pip", "--version").CombinedOutput(); err != nil {
			reasons = append(reasons, fmt.Errorf("%s: %w: %s", path, err, out))
		} else {
			return real, nil
		}
	}
	return "", errors.Join(reasons...)
}
