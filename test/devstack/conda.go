package devstack

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"testing"
)

// needsMicromamba is part of the error for a missing micromamba. It is a text, because errors of shared services come
// from another process.
const needsMicromamba = "comes from conda-forge; install micromamba, which fetches it"

// NeedMicromamba ends a test if micromamba is missing. It is for tests whose code starts the program from conda-forge.
func NeedMicromamba(t testing.TB, program string) {
	t.Helper()
	if _, err := exec.LookPath("micromamba"); err != nil {
		Missing(t, program, errors.New(program+" "+needsMicromamba))
	}
}

// condaPackage returns the folder of a program from conda-forge with everything that it needs. The specifications in
// also, such as "postgresql=18", select versions or builds in the same folder.
func condaPackage(ctx context.Context, h *host, c *cache, name, version string, also ...string) (string, error) {
	micromamba, err := exec.LookPath("micromamba")
	if err != nil {
		return "", fmt.Errorf("%w: %s %s", ErrUnavailable, name, needsMicromamba)
	}
	file := name + "-" + version
	dir, err := c.folder(file, func(dir string) error {
		h.progress("installing " + file + " with micromamba (once)")
		cmd := exec.Command(micromamba, "create", "-y", "-q", "--no-rc", "--always-copy", "-c", "conda-forge", "-p", dir,
			"--relocate-prefix", filepath.Join(c.dir, file+".unpacked"), name+"="+version)
		cmd.Args = append(cmd.Args, also...)
		return h.run(ctx, cmd)
	})
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return dir, nil
}
