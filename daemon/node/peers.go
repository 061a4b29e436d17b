package node

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strings"
	"time"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/front"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/store/cluster"
)

// The routes between nodes. Each takes and returns JSON.
const (
	routeFiles   = "/v1/cluster/internal/files" // returns shared.NodeFiles
	routeSave    = "/v1/cluster/internal/save"  // takes a viewDraft, returns a savedView
	routeAdopt   = "/v1/cluster/internal/adopt"
	routeOrigins = "/v1/cluster/internal/origins"
	routeViews   = "/v1/cluster/internal/views" // takes assignments, returns a hostReport
)

const (
	peerTimeout  = 10 * time.Second
	maxPeerBytes = 32 << 20
)

// The names in cluster.Node.Formats.
const (
	formatConfig = "config"
	formatViews  = "views"
)

// nodeFormats has the newest number that this version reads of each format that nodes exchange.
var nodeFormats = map[string]int{formatConfig: shared.Format, formatViews: assignmentFormat, "objects": daemon.IntentFormat}

// peers calls the routes of other nodes. It is safe for concurrent use.
type peers struct {
	member *cluster.Member
	client *http.Client
}

// call posts to a route of a node. If the node refuses the request, the error is a *httpapi.RefusedError.
func (p *peers) call(ctx context.Context, node, route string, in, out any) error {
	other, ok := p.member.Roster().Node(node)
	if !ok {
		return fmt.Errorf("node %s is not in the cluster", node)
	}
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, strings.TrimSuffix(other.Address, "/")+route, bytes.NewReader(body))
	if err != nil {
		return fmt.Errorf("ask node %s: %w", node, err)
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := p.client.Do(request)
	if err != nil {
		return fmt.Errorf("ask node %s: %w", node, err)
	}
	defer response.Body.Close()
	answer := peerAnswer{Result: out}
	err = json.NewDecoder(io.LimitReader(response.Body, maxPeerBytes)).Decode(&answer)
	switch {
	case response.StatusCode != http.StatusOK:
		return fmt.Errorf("ask node %s: it answered %s", node, response.Status)
	case err != nil:
		return fmt.Errorf("read the answer of node %s: %w", node, err)
	case len(answer.Problems) > 0:
		return refuseFor(node, answer.Problems)
	}
	return nil
}

// peerAnswer is the body of each answer of a route between nodes.
type peerAnswer struct {
	Result   any      `json:"result,omitempty"`
	Problems []string `json:"problems,omitempty"`
}

// refuseFor returns the refusal of a node.
func refuseFor(node string, problems []string) error {
	refused := &httpapi.RefusedError{}
	for _, text := range problems {
		refused.Problems = append(refused.Problems, "node "+node+": "+text)
	}
	return refused
}

// problemTexts returns the message of each problem in an error, which may be nil.
func problemTexts(err error) (texts []string) {
	if refused, ok := errors.AsType[*httpapi.RefusedError](err); ok {
		return refused.Problems
	}
	for _, one := range kind.Flatten(err) {
		texts = append(texts, one.Error())
	}
	return texts
}

// peerHandler returns the handler of a route between nodes.
func peerHandler[In, Out any](serve func(context.Context, In) (Out, error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var in In
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxPeerBytes)).Decode(&in); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		out, err := serve(r.Context(), in)
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(peerAnswer{out, problemTexts(err)}) // the caller reports a broken connection
	})
}

// viewDraft is a view that the console saves.
type viewDraft struct {
	View    string `json:"view"`
	Text    string `json:"text"`
	Replace bool   `json:"replace"`
}

// savedView is the result of saving a viewDraft.
type savedView struct {
	File   string `json:"file"`
	Exists bool   `json:"exists"` // nothing was saved, because the view exists
}

// SaveView implements daemon.Peers.
func (l *leadership) SaveView(ctx context.Context, view, text string, replace bool) (string, error) {
	var saved savedView
	if err := l.peers.call(ctx, front.Origin(ctx), routeSave, viewDraft{view, text, replace}, &saved); err != nil {
		return "", err
	}
	if saved.Exists {
		return "", fs.ErrExist
	}
	return saved.File, nil
}
