package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/buildversion"
)

const versionFile = "internal/buildversion/VERSION"

var declaredPattern = regexp.MustCompile(`^(0|[1-9]\d*)(\.(0|[1-9]\d*)){2}(-dev)?$`)

func git(ctx context.Context, args ...string) (string, error) {
	return output(ctx, ".", "git", args...)
}

// describeCheckout returns the version and the commit of the working directory.
func describeCheckout(ctx context.Context) (*product, error) {
	text, err := os.ReadFile(versionFile)
	if err != nil {
		return nil, fmt.Errorf("%w; run the command in the root of the repository", err)
	}
	declared := strings.TrimSpace(string(text))
	if !declaredPattern.MatchString(declared) {
		return nil, fmt.Errorf("%s has %q; write a version such as 1.2.3 or 1.3.0-dev", versionFile, declared)
	}
	head, err := git(ctx, "log", "-1", "--no-show-signature", "--format=%H %cI")
	if err != nil {
		return nil, err
	}
	hash, date, _ := strings.Cut(head, " ")
	at, err := time.Parse(time.RFC3339, date)
	if err != nil {
		return nil, fmt.Errorf("time of the commit: %w", err)
	}
	changes, err := git(ctx, "status", "--porcelain", "--untracked-files=normal")
	if err != nil {
		return nil, err
	}
	version := buildversion.Commit{Hash: hash, Time: at, Modified: changes != ""}.Version(declared)
	if version == declared {
		err = checkReleaseCommit(ctx, version, hash)
	}
	return &product{version: version, commit: hash, time: at.UTC()}, err
}

// checkReleaseCommit returns an error if another commit than head, on any branch, has set the version.
func checkReleaseCommit(ctx context.Context, version, head string) error {
	shallow, err := git(ctx, "rev-parse", "--is-shallow-repository")
	if err != nil {
		return err
	}
	if shallow == "true" {
		return fmt.Errorf("a shallow clone does not show which commit is %s; run: git fetch --unshallow", version)
	}
	commits, err := git(ctx, "rev-list", "HEAD", "--branches", "--remotes", "--tags", "--", versionFile)
	if err != nil {
		return err
	}
	for commit := range strings.FieldsSeq(commits) {
		declared, err := git(ctx, "show", commit+":"+versionFile)
		if err != nil {
			return err
		}
		if declared == version && commit != head {
			return fmt.Errorf("%s is commit %.12s; check that out, or write the next version and -dev into %s", version, commit, versionFile)
		}
	}
	return nil
}

// stampedFiles returns the files in a folder that Git does not ignore, with names relative to it. In the file manifest,
// each match of pattern becomes its first group and the quoted version.
func stampedFiles(ctx context.Context, dir, manifest string, pattern *regexp.Regexp, version string) ([]entry, error) {
	names, err := git(ctx, "-C", dir, "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	if err != nil {
		return nil, err
	}
	var entries []entry
	stamped := false
	for name := range strings.SplitSeq(strings.TrimSuffix(names, "\x00"), "\x00") {
		content, err := os.ReadFile(filepath.Join(dir, name))
		if errors.Is(err, fs.ErrNotExist) { // deleted since the commit
			continue
		}
		if err != nil {
			return nil, err
		}
		if name == manifest {
			stamped, content = pattern.Match(content), pattern.ReplaceAll(content, []byte(`${1}"`+version+`"`))
		}
		entries = append(entries, entry{name: name, mode: 0o644, content: content})
	}
	if !stamped {
		return nil, fmt.Errorf("%s has no version that matches %s", filepath.Join(dir, manifest), pattern)
	}
	return entries, nil
}
