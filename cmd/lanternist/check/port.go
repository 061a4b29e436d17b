package check

import (
	"context"
	"errors"
	"net"
	"net/http"
	"slices"
	"syscall"

	"github.com/lanternist/lanternist/cmd/lanternist/dev"
	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/stores"
)

// checkDaemon adds a problem if another program uses the port. If the daemon of this configuration runs, it removes the
// warnings that the slot is in use and has been read, because that daemon reads it.
func checkDaemon(ctx context.Context, cfg *config.Config, problems []kind.Problem) []kind.Problem {
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	running := stores.Locked(ctx, cfg) != nil
	client, err := remote.NewClient(cfg)
	if err != nil {
		return problems // the configuration's problems name it
	}
	var it remote.DaemonIdentity
	if client.Send(ctx, http.MethodGet, "/v1/status", &it) == nil {
		if dev.IsName(it.Place().Slot) {
			problems = append(problems, kind.Problem{
				Where: "http", What: cfg.HTTP.Listen + " is in use by `lanternist dev`", Fix: "stop it before `lanternist run`", Warning: true,
			})
		} else if other, ok := errors.AsType[*remote.OtherDaemonError](client.Compare(ctx, it)); ok {
			problems = append(problems, portProblem(cfg, "the daemon of another deployment: "+other.Theirs))
		} else {
			running = running || it.Place().Slot == cfg.Source.Slot
		}
	} else if !running && (!cfg.Journal.OnNATS() || stores.HasBackend(cfg)) && portInUse(ctx, cfg.HTTP.Listen) {
		problems = append(problems, portProblem(cfg, "another program"))
	}
	if running {
		problems = slices.DeleteFunc(problems, func(p kind.Problem) bool { return p.Code == "slot-active" || p.Code == codeStartOver })
	}
	return problems
}

func portProblem(cfg *config.Config, user string) kind.Problem {
	return kind.Problem{
		Where: "http", What: cfg.HTTP.Listen + " is in use by " + user,
		Fix: "set http.listen in " + cfg.File + " to another port, such as 127.0.0.1:8081",
	}
}

// portInUse reports whether another program listens on the address, so that a daemon could not.
func portInUse(ctx context.Context, address string) bool {
	var lc net.ListenConfig
	listener, err := lc.Listen(ctx, "tcp", address)
	if err == nil {
		_ = listener.Close() // nothing has connected
	}
	return errors.Is(err, syscall.EADDRINUSE)
}
