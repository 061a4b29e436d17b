package main

import (
	"fmt"
	"runtime"
	"runtime/debug"

	"github.com/lanternist/lanternist/internal/buildversion"
)

// version is the version of this program, such as "1.2.3". The linker may set it.
var version string

func init() {
	if version == "" {
		version = buildversion.Current()
	}
}

type versionCmd struct{}

// Run prints the version, and the commit when the binary was built from one.
func (versionCmd) Run(a *app) error {
	commit := ""
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			if s.Key == "vcs.revision" {
				commit = " " + s.Value
			}
		}
	}
	fmt.Fprintf(a.stdout, "lanternist %s%s %s %s/%s\n", version, commit, runtime.Version(), runtime.GOOS, runtime.GOARCH)
	return nil
}
