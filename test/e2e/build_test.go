package e2e

import (
	"debug/buildinfo"
	"runtime/debug"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/test/harness"
)

func TestBinaryHasNoCgo(t *testing.T) {
	path := harness.Binary(t)
	info, err := buildinfo.ReadFile(path)
	check(t, err)
	want := debug.BuildSetting{Key: "CGO_ENABLED", Value: "0"} // as in a release
	if raced {
		want = debug.BuildSetting{Key: "-race", Value: "true"}
	}
	if !slices.Contains(info.Settings, want) {
		t.Errorf("the daemon was built with %v, want %v", info.Settings, want)
	}
}
