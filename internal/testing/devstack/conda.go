package devstack

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
)

// condaPackage returns the folder of a program from conda-forge with everything that it needs. The specifications in
// also, such as "postgresql=18", select versions or builds in the same folder.
func condaPackage(ctx context.Context, h *host, c *cache, name, version string, also ...string) (string, error) {
	micromamba, err := exec.LookPath("micromamba")
	if err != nil {
		return "", fmt.Errorf("%w: %s comes from conda-forge; install micromamba, which fetches it: %w", ErrUnavailable, name, err)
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
