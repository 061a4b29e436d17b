package node

import (
	"context"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/shared"
)

// nodeReader gives the front a reader of the sinks while the node has the cluster's sinks. It is not safe for
// concurrent use.
type nodeReader struct {
	*nodeParts

	named  *shared.Target // whose views the front knows
	opened shared.Digest  // of the open reader's settings
	stop   func()         // nil if no reader is open
}

// update opens or closes the reader as the settings require. The reader runs until ctx ends.
func (r *nodeReader) update(ctx context.Context) error {
	now := r.settings.get()
	if target := now.stored.Target; target != nil && target != r.named {
		r.front.SetViews(target.Names())
		r.named = target
	}
	if !now.mayRead() {
		r.close()
		return nil
	}
	if r.stop != nil && !affectsReader(r.opened, now.digest) {
		return nil
	}
	api := r.engine.APIConfig(now.cfg)
	api.Embed = r.engine.Embedders().Query
	reader, err := openSinkReader(now.cfg, readerOptions{Control: r.settings.store, API: api, Positions: r.front.Positions, Reports: r.front.Reports}, r.log)
	if err != nil {
		return err
	}
	r.close()
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err := reader.Run(ctx); ctx.Err() == nil {
			r.log.Error("reader of the sinks stopped", "error", err)
		}
	}()
	r.front.SetReader(reader)
	r.sinkReader.Store(reader)
	r.opened, r.stop = now.digest, func() {
		r.front.SetReader(nil)
		r.sinkReader.Store(nil)
		cancel()
		<-done
		if err := reader.Close(); err != nil {
			r.log.Warn("reader of the sinks not closed", "error", err)
		}
	}
	return nil
}

// isStarting implements front.Options.Starting. A node that may not read the sinks forwards all reads.
func (n *nodeParts) isStarting() bool {
	if r := n.sinkReader.Load(); !n.started.Load() && r != nil && r.HasTriedAll() {
		n.started.Store(true)
	}
	return !n.started.Load() && n.settings.get().mayRead()
}

// mayRead reports whether the settings are good enough to read the sinks. New settings reach the nodes' files one by one,
// and reads depend on few of them.
func (s *settingsState) mayRead() bool {
	if s.stored.Digest[shared.SectionAccess] != "" && s.cfg.HTTP.Token.IsZero() {
		return false // the node would give every caller what the cluster protects
	}
	return s.mismatch() == nil || !affectsReader(s.digest, s.stored.Digest)
}

// affectsReader reports whether two sets of settings lead to different documents.
func affectsReader(was, now shared.Digest) bool {
	return slices.ContainsFunc(was.Differences(now), func(section string) bool {
		first, _, _ := strings.Cut(section, ".")
		return section == "source.slot" || first == "elasticsearch" || first == "redis" || first == "postgres"
	})
}

func (r *nodeReader) close() {
	if r.stop != nil {
		r.stop()
		r.stop = nil
	}
}
