package engine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/control"
	"github.com/lanternist/lanternist/internal/cluster/feed"
	"github.com/lanternist/lanternist/internal/cluster/front"
	"github.com/lanternist/lanternist/internal/engine/shared"
	"github.com/lanternist/lanternist/views"
)

// nodeFiles is the shared configuration as the files of a node have it now.
type nodeFiles struct {
	shared.Config
	File string `json:"file"` // the absolute path of the configuration
	Hash string `json:"hash"` // shared.FilesHash; empty from earlier releases
}

func readNodeFiles(cfg *config.Config) (*nodeFiles, error) {
	var errs [3]error
	f := &nodeFiles{}
	f.Target, errs[0] = shared.TargetOf(cfg)
	f.Digest, errs[1] = shared.DigestOf(cfg)
	f.File, errs[2] = filepath.Abs(cfg.File)
	if err := errors.Join(errs[:]...); err != nil {
		return nil, err
	}
	var err error
	f.Hash, err = shared.FilesHash(cfg)
	return f, err
}

// handlePeers registers the routes between nodes.
func (n *node) handlePeers() {
	file := n.settings.get().cfg.File
	n.front.Handle("POST "+routeFiles, peerHandler(func(context.Context, struct{}) (*nodeFiles, error) {
		cfg, err := config.Reload(file)
		if err != nil {
			return nil, err
		}
		return readNodeFiles(cfg)
	}))
	n.front.Handle("POST "+routeOrigins, peerHandler(n.reloadOrigins))
	n.front.Handle("POST "+routeSave, peerHandler(n.saveDraft))
	n.front.Handle("POST "+routeAdopt, peerHandler(func(ctx context.Context, _ struct{}) (struct{}, error) {
		return struct{}{}, n.prepareAdoption(ctx)
	}))
	n.front.Handle("POST "+routeViews, peerHandler(func(_ context.Context, a assignments) (hostReport, error) {
		if f := n.following.Load(); f != nil {
			if s := f.open.Load(); s != nil {
				return s.views.assign(a)
			}
		}
		return hostReport{}, nil
	}))
	n.front.Handle(feed.Path, feed.Handler(func() feed.Leader {
		if l := n.leading.Load(); l != nil {
			if c := l.feed.Load(); c != nil {
				return c
			}
		}
		return nil
	}))
}

// saveDraft writes the file of a view for the leader's designer.
func (n *node) saveDraft(_ context.Context, draft viewDraft) (saved savedView, err error) {
	running := n.settings.get().cfg
	if !running.Views.Editable {
		return saved, errors.New("views.editable is not set")
	}
	defs, err := views.Parse(draftFile, []byte(draft.Text))
	if err != nil {
		return saved, err
	}
	if len(defs) != 1 || defs[0].Name != draft.View { // so the name is valid, and no path
		return saved, fmt.Errorf("the text must declare only the view %q", draft.View)
	}
	cfg, err := config.Reload(running.File)
	if err != nil {
		return saved, err
	}
	saved.File, err = saveView(cfg, draft.View, draft.Text, draft.Replace)
	if errors.Is(err, fs.ErrExist) {
		return savedView{Exists: true}, nil
	}
	return saved, err
}

// hangUp asks the leader to apply the files of a follower.
func (n *node) hangUp(ctx context.Context) error {
	url := strings.TrimSuffix(n.member.Self().Address, "/") + "/v1/apply"
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, nil)
	var response *http.Response
	if err == nil {
		response, err = n.peers.client.Do(request)
	}
	if err != nil {
		n.log.Warn("configuration not taken over", "error", err)
		return err
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusAccepted {
		n.log.Info("configuration sent to the leader")
		return nil
	}
	answer, err := io.ReadAll(io.LimitReader(response.Body, 64<<10))
	n.log.Error("configuration refused, nothing was changed", "status", response.StatusCode, "answer", strings.TrimSpace(string(answer)))
	return errors.Join(errors.New("the leader has answered "+response.Status), err)
}

// askedFiles returns the files of the node that was asked to apply them. cfg is the leader's file as it is now.
func (l *leadership) askedFiles(ctx context.Context, cfg *config.Config) (*nodeFiles, error) {
	origin := front.Origin(ctx)
	if origin == "" || origin == l.name {
		return readNodeFiles(cfg)
	}
	own, err := shared.DigestOf(cfg)
	if err != nil {
		return nil, err
	}
	files := &nodeFiles{}
	if err := l.peers.call(ctx, origin, routeFiles, struct{}{}, files); err != nil {
		return nil, err
	}
	if files.Target == nil {
		return nil, fmt.Errorf("node %s sent no views", origin)
	}
	if sections := own.Differences(files.Digest); len(sections) > 0 {
		return nil, fmt.Errorf("the files of node %s and of the leader %s differ in %s; give both nodes the same files, and apply again",
			origin, l.name, strings.Join(sections, ", "))
	}
	return files, nil
}

// storeApplied stores the shared configuration that an apply puts in force.
func (l *leadership) storeApplied(ctx context.Context, store control.Store, t *target, keepData bool) error {
	digest, err := shared.DigestOf(t.sinks)
	if err != nil {
		return err
	}
	was := l.settings.get().stored.Digest
	startOnly := []string{"events.rules", "events.contracts.dir"} // changed files are not in force
	maps.DeleteFunc(digest, func(section, _ string) bool { return slices.Contains(startOnly, section) })
	for _, section := range startOnly {
		if hash, ok := was[section]; ok {
			digest[section] = hash
		}
	}
	next := shared.Config{Target: new(*t.files.Target), Digest: digest}
	next.Target.KeepData, next.Target.StandIns = keepData, t.standIns
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), storeIntentsTimeout)
	defer cancel()
	if err := next.Write(ctx, store); err != nil {
		// The objects have changed already. The next leader begins with what is stored.
		l.end(fmt.Errorf("apply: %w", err))
		return err
	}
	l.useShared(t.sinks, next)
	return nil
}

// useShared makes a configuration, which is stored, that of the leader.
func (l *leadership) useShared(cfg *config.Config, c shared.Config) {
	l.settings.update(func(next *settingsState) {
		next.cfg, next.stored, next.digest, next.opened, next.invalid = cfg, c, c.Digest, c.Digest, nil
	})
}
