package main

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/internal/output"
)

type schemasUsageCmd struct {
	configFlag
	Type string `arg:"" optional:"" help:"Only those of this event type."`
	JSON bool   `help:"Print as JSON."`
}

// Run prints which consumer reads which version of an event type. Without a running daemon, it uses the configuration.
func (c *schemasUsageCmd) Run(a *app) error {
	cfg, client, err := c.connect()
	if err != nil {
		return err
	}
	usage, err := consumersUsage(a.ctx, cfg, client)
	if err != nil {
		return err
	}
	if c.Type != "" {
		for i := range usage {
			usage[i].Types = slices.DeleteFunc(usage[i].Types, func(t consumers.TypeUsage) bool { return t.Type != c.Type })
		}
		usage = slices.DeleteFunc(usage, func(u consumers.Usage) bool { return len(u.Types) == 0 })
	}
	if c.JSON {
		return output.JSON(a.stdout, usage)
	}
	var rows [][]string
	for _, u := range usage {
		for _, t := range u.Types {
			rows = append(rows, usageRow(&u, &t))
		}
		if len(u.Types) == 0 {
			rows = append(rows, usageRow(&u, &consumers.TypeUsage{Type: "all"}))
		}
	}
	slices.SortStableFunc(rows, func(a, b []string) int { return cmp.Compare(a[0], b[0]) })
	return output.Table(a.stdout, []string{"TYPE", "VERSION", "CONSUMER", "MODE", "LAST READ", "WRITTEN IN", "FAILED"}, rows)
}

func usageRow(u *consumers.Usage, t *consumers.TypeUsage) []string {
	version, last, written, failed := "as written", "-", "-", "-"
	if t.Version > 0 {
		version = strconv.Itoa(t.Version)
	}
	if t.Seen != nil {
		last, written, failed = t.Seen.Last.Format(time.RFC3339), strconv.Itoa(t.Seen.Written), strconv.FormatUint(t.Seen.Failed, 10)
	}
	return []string{t.Type, version, u.Consumer, string(u.Mode), last, written, failed}
}

// consumersUsage asks the running daemon. Without one, it reads the configuration.
func consumersUsage(ctx context.Context, cfg *config.Config, client *remote.Client) ([]consumers.Usage, error) {
	var answer struct {
		Consumers []consumers.Usage `json:"consumers"`
	}
	err := client.Get(ctx, "/v1/consumers", nil, &answer)
	if !errors.Is(err, remote.ErrNoDaemon) {
		return answer.Consumers, err
	}
	set, err := daemon.LoadConsumers(cfg)
	if err != nil {
		return nil, err
	}
	return set.Usage(), nil
}
