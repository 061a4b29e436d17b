package resources

import (
	"errors"
	"fmt"
	"os"
	"runtime/pprof"
)

// ProfileCPU starts a CPU profile of the whole process. stop ends it and writes the file. A process can have one profile at a
// time. With an empty path it writes no profile.
func ProfileCPU(path string) (stop func() error, err error) {
	if path == "" {
		return func() error { return nil }, nil
	}
	file, err := os.Create(path)
	if err != nil {
		return nil, fmt.Errorf("CPU profile: %w", err)
	}
	if err := pprof.StartCPUProfile(file); err != nil {
		return nil, errors.Join(fmt.Errorf("CPU profile %s: %w", path, err), file.Close())
	}
	return func() error {
		pprof.StopCPUProfile()
		if err := file.Close(); err != nil {
			return fmt.Errorf("CPU profile: %w", err)
		}
		return nil
	}, nil
}
