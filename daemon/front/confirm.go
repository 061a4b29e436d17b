package front

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"

	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/store/cluster"
)

// confirmPath is where the leader confirms the tokens of views that followers run. Only it watches the catalog.
const confirmPath = InternalPath + "confirm"

// confirmBytesMax bounds requests and answers.
const confirmBytesMax = 1 << 20

var _ reads.Confirmer = (*Front)(nil)

// Confirm implements reads.Confirmer for a follower.
func (f *Front) Confirm(ctx context.Context, q wire.ConfirmRequest) wire.Confirmation {
	leader := f.state.Load().holders[cluster.Source]
	if !leader.alive || leader.self {
		return wire.Confirmation{Hold: "no leader can look for migrations"}
	}
	c, err := f.peers.confirm(ctx, leader.address, q)
	if err != nil {
		f.log.Debug("token not confirmed by the leader", "node", leader.name, "error", err)
		return wire.Confirmation{Hold: "node " + leader.name + " has not answered whether there was a migration"}
	}
	return c
}

func (p *peers) confirm(ctx context.Context, address string, q wire.ConfirmRequest) (c wire.Confirmation, err error) {
	body, err := json.Marshal(q)
	if err != nil {
		return c, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, address+confirmPath, bytes.NewReader(body))
	if err != nil {
		return c, err
	}
	req.Header.Set("Content-Type", "application/json")
	if body, err = p.do(req, confirmBytesMax); err == nil {
		err = json.Unmarshal(body, &c)
	}
	return c, err
}

func (f *Front) serveConfirm(w http.ResponseWriter, r *http.Request) {
	var q wire.ConfirmRequest
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, confirmBytesMax)).Decode(&q); err != nil {
		route.Refuse(w, http.StatusBadRequest, 0, "the body is not a token to confirm: "+err.Error())
		return
	}
	s := f.state.Load()
	if !s.leads() {
		route.Refuse(w, http.StatusServiceUnavailable, 0, "node "+f.peers.self+" is not the leader")
		return
	}
	writeJSON(w, s.local.Reads().Confirm(r.Context(), q))
}
