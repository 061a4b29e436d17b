package check

import (
	"context"
	"net/http"
	"slices"
	"sync"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/views"
)

// checkOwners finds views whose names are in use in a sink, and copies from a dump. A running daemon knows the earlier
// names of its deployment, so the generations that it has accepted are not compared.
func checkOwners(ctx context.Context, cfg *config.Config, compiled []*views.View) []kind.Problem {
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	running := sync.OnceValue(func() []wire.ProjectorStatus { return runningProjectors(ctx, cfg) })
	return takenNames(ctx, cfg, compiled, func(projector string) bool {
		return slices.ContainsFunc(running(), func(s wire.ProjectorStatus) bool {
			return s.Projector == projector && s.Generation != 0 && s.State != projectors.StateStopped
		})
	})
}

// runningProjectors returns the projectors of this configuration's daemon, or nil if it does not answer.
func runningProjectors(ctx context.Context, cfg *config.Config) []wire.ProjectorStatus {
	var status struct {
		remote.DaemonIdentity
		Projectors []wire.ProjectorStatus `json:"projectors"`
	}
	client, err := remote.NewClient(cfg)
	if err != nil || client.Send(ctx, http.MethodGet, "/v1/status", &status) != nil || client.Compare(ctx, status.DaemonIdentity) != nil {
		return nil
	}
	return status.Projectors
}
