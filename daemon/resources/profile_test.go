package resources_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/lanternist/lanternist/daemon/resources"
)

func TestCPU(t *testing.T) {
	path := filepath.Join(t.TempDir(), "cpu.pprof")
	stop, err := resources.ProfileCPU(path)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := resources.ProfileCPU(path + "2"); err == nil {
		t.Error("a second profile was begun beside the first")
	}
	if err := stop(); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(path); err != nil || info.Size() == 0 {
		t.Errorf("profile: %v, %v; want a file with something in it", info, err)
	}
	if _, err := resources.ProfileCPU(filepath.Join(path, "no", "folder")); err == nil {
		t.Error("a profile was begun where no file can be")
	}
}

func TestNoProfile(t *testing.T) {
	stop, err := resources.ProfileCPU("")
	if err != nil {
		t.Fatal(err)
	}
	if err := stop(); err != nil {
		t.Fatal(err)
	}
}
