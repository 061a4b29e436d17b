package buildversion

import (
	"runtime/debug"
	"testing"
)

func TestVersionOfAnInstalledModule(t *testing.T) {
	for module, want := range map[string]string{
		"v0.0.0-20260102030405-abcdef123456":   "1.2.0-dev.20260102030405.gabcdef123456",
		"v1.1.1-0.20260102030405-abcdef123456": "1.2.0-dev.20260102030405.gabcdef123456",
		"v1.2.0-rc.1":                          "",
		"(devel)":                              "",
	} {
		commit, found := commitOf(&debug.BuildInfo{Main: debug.Module{Version: module}})
		if got := commit.Version("1.2.0-dev"); found != (want != "") || found && got != want {
			t.Errorf("%s: %s, found: %t; want %q", module, got, found, want)
		}
	}
}
