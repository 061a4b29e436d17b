package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/callers"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/store/control"
)

const (
	storedEvery = time.Second     // between two reads of the stored configuration
	filesEvery  = 3 * time.Second // between two reads of the files of a node whose settings differ
)

// nodeSettings compares the configuration of a node with the stored one. It is safe for concurrent use.
type nodeSettings struct {
	store  control.Store
	log    *slog.Logger
	now    atomic.Pointer[settingsState]
	access *nodeAccess // follows now
	// replacing means that the start replaces the stored configuration, so the first differences are not logged.
	replacing bool
}

// settingsState is what a node knows of its configuration and of the cluster's. It is immutable.
type settingsState struct {
	cfg    *config.Config
	digest shared.Digest // of cfg and its texts
	hashed time.Time

	known  bool // stored was read
	stored shared.Config
	sum    string // of stored.Digest; the leader compares it for each view and node

	leading bool      // only apply changes the state
	adopt   time.Time // until then, the node stores its digest when it becomes the leader
	// opened is the digest of the files with which the follower is to be open. It changes only to settings that the
	// cluster has, or is about to adopt.
	opened shared.Digest
}

// newNodeSettings returns the settings of a node that has not read the stored ones yet.
func newNodeSettings(cfg *config.Config, a *callers.Control, log *slog.Logger) (*nodeSettings, error) {
	digest, err := shared.DigestOf(cfg)
	s := &nodeSettings{log: log}
	s.now.Store(&settingsState{cfg: cfg, digest: digest, opened: digest, hashed: time.Now()})
	s.access = newNodeAccess(a, s.get, log)
	return s, err
}

func (s *nodeSettings) get() *settingsState { return s.now.Load() }

// deploys reports whether the cluster may have a view.
func (s *nodeSettings) deploys(view string) bool {
	target := s.get().stored.Target
	return target == nil || slices.Contains(target.Names(), view)
}

// update replaces the state by a changed copy. change may be called more than once.
func (s *nodeSettings) update(change func(next *settingsState)) {
	for {
		was := s.get()
		next := *was
		change(&next)
		if next.sum = next.stored.Digest.Sum(); s.now.CompareAndSwap(was, &next) {
			s.access.follow()
			return
		}
	}
}

// mismatch returns why the node's settings are not the cluster's, or nil.
func (s *settingsState) mismatch() error { return shared.CompareSettings(s.digest, s.stored.Digest) }

func (s *settingsState) adopting() bool { return time.Now().Before(s.adopt) }

// refresh reads the stored configuration. If the node's differs, it reads that again and uses it if it then matches.
func (s *nodeSettings) refresh(ctx context.Context) error {
	was, began := s.get(), time.Now()
	if was.leading {
		return nil
	}
	stored, err := shared.Read(ctx, s.store)
	if err != nil {
		return err
	}
	next := *was
	if stored.Target.Equal(was.stored.Target) {
		stored.Target = was.stored.Target // readers compare the pointer
	}
	next.known, next.stored, next.sum = true, stored, stored.Digest.Sum()
	if next.sum != was.sum || time.Since(was.hashed) > filesEvery {
		if next.readFiles(s.access.Control); next.mismatch() != nil && !next.adopting() && (was.known || !s.replacing) {
			if err := next.useFilesInForce(ctx, s.store); err != nil {
				return err
			}
		}
	}
	if !s.now.CompareAndSwap(was, &next) { // a newer state stays
		return nil
	}
	if s.access.confirm(began); was.known || !s.replacing {
		s.logChange(was, &next)
	}
	return nil
}

// readFiles reads the node's files if the cluster has stored other settings, and uses them if they match these.
func (s *settingsState) readFiles(a *callers.Control) {
	s.hashed = time.Now()
	if s.mismatch() != nil && !s.adopting() && !s.useIfStored(daemon.WithTexts(s.cfg)) {
		if cfg, err := reloadNode(s.cfg, a); err == nil {
			s.useIfStored(cfg)
		}
	}
	if s.mismatch() == nil {
		s.opened = s.digest
	}
}

// useFilesInForce takes the stored settings during a preparation. The node's files may be those of the next release, and
// no file may have just the excluded columns of that time.
func (s *settingsState) useFilesInForce(ctx context.Context, store control.Store) error {
	p, err := shared.ReadPreparation(ctx, store)
	if err != nil || p == nil {
		return err
	}
	use := func(cfg *config.Config) bool {
		if cfg.Source.ExcludeColumns = p.Excluded; s.useIfStored(cfg) {
			s.opened = s.digest
		}
		return s.mismatch() == nil
	}
	if use(new(*s.cfg)) {
		return nil
	}
	stored, err := shared.ReadFiles(ctx, store, s.cfg.File)
	if stored == nil {
		return err
	}
	if err == nil { // otherwise the node lacks one of their secrets, and logChange reports the difference
		use(daemon.WithFilesInForce(s.cfg, stored))
	}
	return nil
}

// useIfStored uses a configuration that was just read, and reports true, if it has the stored digest. It first replaces
// the files that the cluster has not changed by the node's present texts, because edits of these are not applied.
func (s *settingsState) useIfStored(cfg *config.Config) bool {
	was, unchanged := s.cfg, func(section string) bool { return s.digest[section] == s.stored.Digest[section] }
	if unchanged("events.rules") {
		cfg.Events.Rules, cfg.Texts.Rules = was.Events.Rules, was.Texts.Rules
	}
	if unchanged("events.contracts.dir") && cfg.Events.Contracts.Compatibility == was.Events.Contracts.Compatibility {
		cfg.Events.Contracts.Dir, cfg.Texts.Contracts = was.Events.Contracts.Dir, was.Texts.Contracts
	}
	if unchanged("events.folds") {
		cfg.Events.Folds, cfg.Texts.Folds = was.Events.Folds, was.Texts.Folds
	}
	if unchanged("events.processes") {
		cfg.Events.Processes, cfg.Texts.Processes = was.Events.Processes, was.Texts.Processes
	}
	digest, err := shared.DigestLike(cfg, s.stored.Digest)
	if err != nil || shared.CompareSettings(digest, s.stored.Digest) != nil {
		return false
	}
	s.cfg, s.digest = cfg, digest
	return true
}

func (s *nodeSettings) logChange(was, now *settingsState) {
	before, problem := was.mismatch(), now.mismatch()
	switch {
	case problem != nil && (before == nil || before.Error() != problem.Error()):
		s.log.Error("this node takes no duty", "why", problem.Error(), "fix", fmt.Sprintf(
			"give it the leader's files, or make the cluster use its settings: lanternist step-down --to %s --adopt", now.cfg.Cluster.Node))
	case problem == nil && before != nil:
		s.log.Info("settings match those of the cluster")
	}
	if !was.known && now.stored.Target != nil {
		files, err := shared.TargetOf(now.cfg)
		shared.WarnOfFiles(s.log, now.stored.Target, files, err)
	}
}

// reloadNode reads the configuration of a running node again. The settings of the parts that a node opens only once keep
// their values.
func reloadNode(running *config.Config, a *callers.Control) (*config.Config, error) {
	cfg, err := config.Reload(running.File)
	if err != nil {
		return nil, err
	}
	if cfg.Cluster == nil {
		return nil, errors.New(running.File + " has no cluster section")
	}
	if err := a.CheckAdded(cfg); err != nil {
		return nil, err
	}
	section, journal := *running.Cluster, running.Journal
	section.Views, journal.Retention = cfg.Cluster.Views, cfg.Journal.Retention
	cfg.Cluster, cfg.Journal, cfg.HTTP, cfg.Mirror, cfg.Privacy = &section, journal, running.HTTP, running.Mirror, running.Privacy
	cfg.Source.URL, cfg.Source.Slot = running.Source.URL, running.Source.Slot
	return daemon.WithTexts(cfg), nil
}

// affectsFollower reports whether a follower must be opened again after its settings have changed.
func affectsFollower(was, now shared.Digest) bool {
	return slices.ContainsFunc(was.Differences(now), func(section string) bool {
		return section != shared.SectionAccess && !strings.HasPrefix(section, "events.consumers.") &&
			!strings.HasPrefix(section, "processes.services.") && !strings.HasPrefix(section, "embedders.")
	})
}
