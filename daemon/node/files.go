package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"path/filepath"
	"strings"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/front"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/views"
)

func readNodeFiles(cfg *config.Config, stored shared.Digest) (*shared.NodeFiles, error) {
	var errs [3]error
	f := &shared.NodeFiles{}
	f.Target, errs[0] = shared.TargetOf(cfg)
	f.Digest, errs[1] = shared.DigestLike(cfg, stored)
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
	n.front.Handle("POST "+routeFiles, peerHandler(func(context.Context, struct{}) (*shared.NodeFiles, error) {
		cfg, err := config.Reload(file)
		if err != nil {
			return nil, err
		}
		return readNodeFiles(daemon.WithTexts(cfg), n.settings.get().stored.Digest)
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
	n.front.Handle(cluster.FeedPath, cluster.FeedHandler(func() cluster.FeedSource {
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
	defs, err := views.Parse(daemon.DraftFile, []byte(draft.Text))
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
	saved.File, err = daemon.SaveView(cfg, draft.View, draft.Text, draft.Replace)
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

// AskedFiles implements daemon.Peers.
func (l *leadership) AskedFiles(ctx context.Context, cfg *config.Config) (*shared.NodeFiles, error) {
	origin := front.Origin(ctx)
	if origin == "" || origin == l.name {
		return readNodeFiles(cfg, nil)
	}
	files := &shared.NodeFiles{}
	if err := l.peers.call(ctx, origin, routeFiles, struct{}{}, files); err != nil {
		return nil, err
	}
	if files.Target == nil {
		return nil, fmt.Errorf("node %s sent no views", origin)
	}
	own, err := shared.DigestLike(cfg, files.Digest)
	if err != nil {
		return nil, err
	}
	if sections := own.Differences(files.Digest); len(sections) > 0 {
		return nil, fmt.Errorf("the files of node %s and of the leader %s differ in %s; give both nodes the same files, and apply again",
			origin, l.name, strings.Join(sections, ", "))
	}
	return files, nil
}
