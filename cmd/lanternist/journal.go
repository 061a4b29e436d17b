package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strconv"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/segments"
)

type journalCmd struct {
	Dump    journalDumpCmd    `cmd:"" help:"Print the batches of the journal, or with --events the events. The daemon may run."`
	Archive journalArchiveCmd `cmd:"" help:"Archive the whole journal now."`
	Verify  journalVerifyCmd  `cmd:"" help:"Check every byte of archive and journal. The daemon may run."`
	Restore journalRestoreCmd `cmd:"" help:"Fill an empty journal from the archive."`
	Move    journalMoveCmd    `cmd:"" help:"Copy the journal and the control store to journal.url, while the daemon is stopped."`
}

type journalDumpCmd struct {
	configFlag
	From   uint64 `help:"First batch. Default: the oldest retained." placeholder:"SEQUENCE"`
	To     uint64 `help:"Last batch. Default: the newest." placeholder:"SEQUENCE"`
	Events bool   `help:"Print the events, not only the batches."`
	JSON   bool   `help:"Print JSON lines."`
}

// Run prints stored batches. Events also need the tables' definitions, which only one process can open. So while the
// daemon runs, events are read through its API.
func (c *journalDumpCmd) Run(a *app) error {
	if !c.Events {
		cfg, err := c.load()
		if err != nil {
			return err
		}
		return c.dumpBatches(a, cfg)
	}
	cfg, client, err := c.connect()
	if err != nil {
		return err
	}
	err = c.dumpRunning(a, client)
	if errors.Is(err, remote.ErrNoDaemon) {
		return c.dumpStored(a, cfg)
	}
	return err
}

// dumpBatches prints batches without opening the journal for writing.
func (c *journalDumpCmd) dumpBatches(a *app, cfg *config.Config) (err error) {
	var entries journal.Log
	if cfg.Journal.URL.IsZero() {
		entries, err = segments.OpenView(cfg.Path(cfg.Journal.Dir))
	} else if entries, err = stores.ViewLog(a.ctx, cfg); err == nil && entries == nil {
		return badInput(errors.New("there is no journal yet"))
	}
	if err != nil {
		return fmt.Errorf("open journal: %w", err)
	}
	defer func() { err = errors.Join(err, entries.Close()) }()
	return journal.Dump(a.ctx, a.stdout, entries, nil, journal.DumpOptions{From: c.From, To: c.To, JSON: c.JSON})
}

// dumpRunning prints the events that the API returns.
func (c *journalDumpCmd) dumpRunning(a *app, client *remote.Client) error {
	from, until := event.Offset(0), event.Offset(1<<63-1)
	if c.From > 0 {
		from = event.NewOffset(c.From, 0) - 1
	}
	if c.To > 0 {
		until = event.NewOffset(c.To+1, 0) - 1
	}
	query := url.Values{"limit": {"1000"}}
	if from > 0 {
		query.Set("from", strconv.FormatUint(uint64(from), 10))
	}
	for {
		var page struct {
			Events []json.RawMessage `json:"events"`
			Next   string            `json:"next"`
		}
		if err := client.Get(a.ctx, "/v1/events", query, &page); err != nil {
			return err
		}
		for _, ev := range page.Events {
			past, err := c.printEnvelope(a, ev, until)
			if err != nil || past {
				return err
			}
		}
		if len(page.Events) == 0 {
			return nil
		}
		query.Set("from", page.Next)
	}
}

// printEnvelope prints one event of the API. If the event is after the requested end, it is not printed, and past is
// true.
func (c *journalDumpCmd) printEnvelope(a *app, raw json.RawMessage, until event.Offset) (past bool, err error) {
	var e struct {
		Place     event.Place `json:"offset"`
		Type      string      `json:"event_type"`
		Version   int         `json:"event_version"`
		Subject   string      `json:"subject"`
		Timestamp string      `json:"timestamp"`
	}
	if err := json.Unmarshal(raw, &e); err != nil {
		return false, fmt.Errorf("read event: %w", err)
	}
	if e.Place.Offset > until {
		return true, nil
	}
	if e.Place.Index > 0 {
		return false, nil // declared rules derive it; the journal does not hold it
	}
	if c.JSON {
		_, err = fmt.Fprintf(a.stdout, "%s\n", raw)
		return false, err
	}
	_, err = fmt.Fprint(a.stdout, output.Escapef("%-14s %-32s %s v%d  %s\n", e.Place.Offset, e.Timestamp, e.Type, e.Version, e.Subject))
	return false, err
}

func (c *journalDumpCmd) dumpStored(a *app, cfg *config.Config) error {
	return stores.With(a.ctx, cfg, stores.Keys|stores.Log, func(s *stores.Stores) error {
		return journal.Dump(a.ctx, a.stdout, s.Log, s.Sealing.Schemas, journal.DumpOptions{From: c.From, To: c.To, Events: true, JSON: c.JSON})
	})
}
