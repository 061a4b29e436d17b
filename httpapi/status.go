package httpapi

import (
	"context"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/deadletter"
)

func (s *Server) registerStatus(api huma.API) {
	huma.Register(api, route.Get("get-status", "/v1/status", "operation", "Read the state of all components"), func(ctx context.Context, _ *struct{}) (*response[wire.Status], error) {
		return &response[wire.Status]{Body: s.clusterStatus(ctx)}, nil
	})
}

// Status returns the state of all components. It does no I/O, except that dead letters may have to be counted again.
func (s *Server) Status() wire.Status {
	stats, head := s.source.Stats(), s.journal.Head()
	progress, _ := s.mirror.Progress()
	status := wire.Status{
		Version: s.cfg.Version, Epoch: s.cfg.Epoch, Deployment: s.cfg.Deployment, Started: s.started.UTC(), Waiting: s.reads.Waiting(),
		Source: wire.SourceStatus{
			Connected: stats.Connected, Received: stats.Received.String(), WALEnd: stats.WALEnd.String(),
			Acknowledged: stats.Acknowledged.String(), LagBytes: stats.LagBytes, Reconnects: stats.Reconnects, Heard: stats.Keepalive.Time,
			HeldBy: stats.HeldBy, Slot: s.slot(),
		},
		Journal: wire.JournalStatus{
			Identity: s.journal.Identity(), First: event.NewOffset(s.journal.Retained(), 0), Head: head.Offset,
			LSN: head.EndLSN.String(), Time: head.Time,
		},
		Mirror: wire.MirrorStatus{Offset: progress.Offset, LSN: progress.LSN.String()},
		Frozen: s.views.Frozen(), Checkpoints: s.checkpoints(), Disks: s.disks(),
	}
	if s.parts.Archive != nil {
		status.Journal.Archive = new(wire.ArchiveStatusOf(s.parts.Archive.Status()))
	}
	if s.parts.Load != nil {
		status.Load = s.parts.Load()
	}
	if s.parts.Outages != nil {
		status.Source.Outage = s.parts.Outages.Outage()
	}
	if s.parts.Recoveries != nil {
		status.Recoveries = s.parts.Recoveries()
	}
	if s.parts.WithheldClaims != nil {
		status.WithheldClaims = s.parts.WithheldClaims()
	}
	if s.parts.Preparation != nil {
		status.Preparation = s.parts.Preparation()
	}
	if s.parts.Warnings != nil {
		status.Warnings = s.parts.Warnings()
	}
	status.Sinks = []projectors.SinkStatus{}
	if s.parts.Sinks != nil {
		status.Sinks = s.parts.Sinks()
	}
	status.Jobs = s.Jobs()
	if r := s.watch.reading(kindLoad, loadSubject); status.Load.Loading {
		status.Load.Percent, status.Load.Rate, status.Load.Left = r.Percent, r.Rate, r.Left
	}
	status.Projectors = s.views.Statuses()
	shareSinkErrors(&status)
	status.NotReady = s.notReady(status.Projectors)
	status.Ready = len(status.NotReady) == 0
	status.DeadLetters, status.InactiveDeadLetters = s.deadLetters()
	if kept := s.objects().Kept; kept != nil {
		status.Kept = kept()
	}
	if s.parts.Alert != nil {
		status.Alert = new(wire.AlertStatus(s.parts.Alert.Status()))
	}
	return status
}

// SourceLag returns for how many seconds the journal may have missed changes, because the source is not connected or
// holds them back. Otherwise it returns 0.
func (s *Server) SourceLag() float64 {
	stats := s.source.Stats()
	if stats.Connected && stats.HeldBy == "" {
		return 0
	}
	since := stats.CurrentAt()
	if since.IsZero() {
		since = s.started
	}
	return max(0, time.Since(since).Seconds())
}

// shareSinkErrors replaces the error of each projector that waits for its sink's circuit with a reference to the
// circuit. The original error comes from the projector that opened the circuit, and names that projector's view.
func shareSinkErrors(status *wire.Status) {
	for _, sink := range status.Sinks {
		if sink.Circuit.Error == "" {
			continue
		}
		for i := range status.Projectors {
			if p := &status.Projectors[i]; p.Sink == sink.Sink && p.Error == sink.Circuit.Error {
				p.Error = "waits for its sink, which does not take writes: see the circuit of " + sink.Sink
			}
		}
	}
}

// deadLettersTimeout bounds the search for the oldest dead letters.
const deadLettersTimeout = 5 * time.Second

func (s *Server) deadLetters() (current, inactive []deadletter.Depth) {
	ctx, cancel := context.WithTimeout(context.Background(), deadLettersTimeout)
	defer cancel()
	depths, err := s.letters.Depths(ctx)
	if err != nil {
		s.log.Error("dead letters not counted", "error", err)
	}
	current = []deadletter.Depth{}
	for _, d := range depths {
		if d.Inactive() {
			inactive = append(inactive, d)
		} else {
			current = append(current, d)
		}
	}
	return current, inactive
}
