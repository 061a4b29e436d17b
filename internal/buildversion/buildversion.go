// Package buildversion names the version of a build. Its only source is the file VERSION, because a copy of the
// repository may have no tags.
//
// The file has "1.2.3" in the commit of that release, and "1.3.0-dev" from the next commit on. A build between releases
// adds the time and the hash of its commit. So versions sort by age, and the nodes of a cluster can tell builds apart.
package buildversion

import (
	_ "embed" // for VERSION
	"fmt"
	"runtime/debug"
	"strings"
	"time"
)

//go:embed VERSION
var file string

const timeLayout = "20060102150405"

// Commit is the source of a build.
type Commit struct {
	Hash     string
	Time     time.Time
	Modified bool // files differ from the commit
}

// Version returns the semantic version of a commit whose file VERSION has the declared version.
func (c Commit) Version(declared string) string {
	number, between := strings.CutSuffix(declared, "-dev")
	if !between && !c.Modified {
		return number
	}
	// Without the "g", a hash could be a number with a leading zero, which is invalid.
	version := fmt.Sprintf("%s-dev.%s.g%.12s", number, c.Time.UTC().Format(timeLayout), c.Hash)
	if c.Modified {
		version += ".dirty"
	}
	return version
}

// Current returns the version of this program. If Go has recorded no commit, that is the content of VERSION.
func Current() string {
	declared := strings.TrimSpace(file)
	if info, ok := debug.ReadBuildInfo(); ok {
		if commit, found := commitOf(info); found {
			return commit.Version(declared)
		}
	}
	return declared
}

// commitOf returns the commit of a build. Go records it in the settings, or for go install in the pseudo-version.
func commitOf(info *debug.BuildInfo) (_ Commit, found bool) {
	recorded := map[string]string{}
	for _, s := range info.Settings {
		recorded[s.Key] = s.Value
	}
	if at, err := time.Parse(time.RFC3339, recorded["vcs.time"]); err == nil {
		return Commit{Hash: recorded["vcs.revision"], Time: at, Modified: recorded["vcs.modified"] == "true"}, true
	}
	rest, hash, _ := strings.CutLast(info.Main.Version, "-")
	at, err := time.Parse(timeLayout, rest[max(0, len(rest)-len(timeLayout)):])
	return Commit{Hash: hash, Time: at}, err == nil
}
