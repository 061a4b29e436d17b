package main

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/schemas/contracts"
)

type schemasCheckCmd struct {
	configFlag
	Dir     string `help:"Directory of the contracts. Default: events.contracts.dir." type:"path" placeholder:"DIR"`
	Against string `help:"The released contracts, which must not change: a git revision such as origin/main, or a directory." placeholder:"REV|DIR"`
	JSON    bool   `help:"Print as JSON."`
}

// contractsReport is what --json prints.
type contractsReport struct {
	Problems []contracts.Problem  `json:"problems"`
	Readings []*contracts.Reading `json:"readings"`
}

// Run checks the contracts of a repository. It needs no daemon, no database, and no environment variables of the
// configuration.
func (c *schemasCheckCmd) Run(a *app) error {
	where, err := c.contracts()
	if err != nil {
		return err
	}
	registry, loadErr := contracts.Load(where)
	readings, checkErr := registry.Check()
	report := contractsReport{Problems: []contracts.Problem{}, Readings: readings}
	if c.Against != "" {
		before, err := c.released(a, where)
		if err != nil {
			return err
		}
		if loadErr == nil { // otherwise an unreadable version would be reported as removed
			checkErr = errors.Join(checkErr, registry.Released(before))
		}
	}
	for _, err := range []error{loadErr, checkErr} {
		report.add(err)
	}
	if c.JSON {
		if err := output.JSON(a.stdout, report); err != nil {
			return err
		}
	} else {
		report.print(a, registry)
	}
	if len(report.Problems) > 0 {
		return &exitError{code: exitBadInput}
	}
	return nil
}

// add adds the problems that an error contains.
func (r *contractsReport) add(err error) {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, one := range joined.Unwrap() {
			r.add(one)
		}
	} else if several, ok := errors.AsType[contracts.Problems](err); ok {
		r.Problems = append(r.Problems, several...)
	}
}

// print prints one problem per line, as compilers do.
func (r *contractsReport) print(a *app, registry *contracts.Registry) {
	for _, p := range r.Problems {
		fmt.Fprintln(a.stdout, p)
	}
	versions := 0
	for _, t := range registry.Types() {
		versions += len(t.Versions)
	}
	if len(r.Problems) > 0 {
		fmt.Fprintf(a.stdout, "\nProblems: %d\n", len(r.Problems))
		return
	}
	for _, reading := range r.Readings {
		if !reading.Proved {
			fmt.Fprintf(a.stdout, "Tried: %s\n", reading)
		}
	}
	fmt.Fprintf(a.stdout, "Nothing is wrong: %s, %s.\n", output.Count(len(registry.Types()), "event type", "event types"), output.Count(versions, "version", "versions"))
}

// contracts returns where the contracts are. Other problems of the configuration are ignored, because a check before a
// merge has no secrets.
func (c *schemasCheckCmd) contracts() (contracts.Config, error) {
	cfg, err := config.Load(c.File)
	if cfg == nil && c.Dir != "" {
		return contracts.Config{Dir: c.Dir}, nil
	}
	var problems config.Problems
	if cfg != nil && errors.As(err, &problems) {
		err = nil
		for _, p := range problems {
			if strings.HasPrefix(cfg.SettingOf(p), "events.contracts") {
				err = errors.Join(err, p)
			}
		}
	}
	if err != nil {
		return contracts.Config{}, badInput(err)
	}
	where := contracts.Config{Dir: cfg.Path(cfg.Events.Contracts.Dir), Compatibility: contracts.Mode(cfg.Events.Contracts.Compatibility)}
	if c.Dir != "" {
		where.Dir = c.Dir
	}
	if where.Dir == "" {
		return where, badInput(fmt.Errorf("%s names no contracts; add events: {contracts: {dir: events}}, or use --dir", c.File))
	}
	return where, nil
}

// released reads the contracts of the folder or git revision that --against names.
func (c *schemasCheckCmd) released(a *app, now contracts.Config) (*contracts.Registry, error) {
	before := contracts.Config{Dir: c.Against, Compatibility: now.Compatibility}
	if info, err := os.Stat(c.Against); err != nil || !info.IsDir() {
		files, err := filesAt(a.ctx, now.Dir, c.Against)
		if err != nil {
			return nil, badInput(err)
		}
		before.Dir, before.Files = now.Dir, files
		if files == nil { // there was no such folder yet
			return contracts.Load(contracts.Config{})
		}
	}
	registry, err := contracts.Load(before)
	if err != nil { // released with problems: compare the readable part
		fmt.Fprintf(a.stderr, "What was released has problems of its own, and is compared as far as it can be read:\n%v\n", err)
	}
	return registry, nil
}

// filesAt returns a folder's files at a revision of its git repository, or nil if the folder did not exist.
func filesAt(ctx context.Context, dir, revision string) (*zip.Reader, error) {
	git := func(args ...string) ([]byte, error) {
		var out, stderr bytes.Buffer
		cmd := exec.CommandContext(ctx, "git", append([]string{"-C", dir}, args...)...)
		cmd.Stdout, cmd.Stderr = &out, &stderr
		if err := cmd.Run(); err != nil {
			return nil, fmt.Errorf("%w: %s", err, strings.TrimSpace(stderr.String()))
		}
		return out.Bytes(), nil
	}
	commit, err := git("rev-parse", "--verify", "--quiet", "--end-of-options", revision+"^{commit}")
	if err != nil {
		return nil, fmt.Errorf("--against %q is neither a directory nor a revision of the git repository of %s (%w); a shallow clone lacks most: git fetch origin main", revision, dir, err)
	}
	listed, err := git("ls-tree", "--name-only", strings.TrimSpace(string(commit)))
	if err != nil {
		return nil, fmt.Errorf("list %s of revision %s: %w", dir, revision, err)
	}
	if len(listed) == 0 { // the revision has no such folder yet
		return nil, nil
	}
	archive, err := git("archive", "--format=zip", strings.TrimSpace(string(commit)), ".")
	if err != nil {
		return nil, fmt.Errorf("read %s of revision %s: %w", dir, revision, err)
	}
	files, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil {
		return nil, fmt.Errorf("read %s of revision %s: %w", dir, revision, err)
	}
	return files, nil
}
