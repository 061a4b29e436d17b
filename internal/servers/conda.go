package servers

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
)

// NeedsMicromamba is part of the error for a missing micromamba. It is a text, because errors of shared services come
// from another process.
const NeedsMicromamba = "comes from conda-forge; install micromamba, which fetches it"

// CondaPackage returns the folder of a program from conda-forge with everything that it needs. The specifications in
// also, such as "postgresql=18", select versions or builds in the same folder.
func CondaPackage(ctx context.Context, h *Host, name, version string, also ...string) (string, error) {
	micromamba, err := exec.LookPath("micromamba")
	if err != nil {
		return "", fmt.Errorf("%w: %s %s", ErrUnavailable, name, NeedsMicromamba)
	}
	c, err := OpenCache(h.Progress)
	if err != nil {
		return "", err
	}
	file := name + "-" + version
	dir, err := c.Folder(file, func(dir string) error {
		h.Progress("installing " + file + " with micromamba (once)")
		cmd := exec.Command(micromamba, "create", "-y", "-q", "--no-rc", "--always-copy", "-c", "conda-forge", "-p", dir,
			"--relocate-prefix", filepath.Join(c.dir, file+".unpacked"), name+"="+version)
		cmd.Args = append(cmd.Args, also...)
		return h.Run(ctx, cmd)
	})
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return dir, nil
}
