package stream

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/control"
)

// Checkpoint is the position up to which a projector has handled the journal.
type Checkpoint struct {
	Offset    event.Offset  `json:"offset"` // every event up to it is handled or parked
	LSN       pglogrepl.LSN `json:"lsn"`    // every transaction that committed before it is
	JournalID string        `json:"journal_id"`
	Time      time.Time     `json:"time"`
}

// restartHint is the remedy for a checkpoint from which the projector cannot continue. The daemon removes such a
// checkpoint when it starts.
const restartHint = "restart the daemon (lanternist run): the projector then continues with the oldest event of the journal; " +
	"in a Go program, call stream.Forget"

// checkpointKey returns the key of a projector's checkpoint in the control store.
func checkpointKey(name string) string { return "streams/checkpoint/" + name }

// LoadCheckpoint reads the checkpoint of the projector with a name. It returns false if none was
// saved.
func LoadCheckpoint(ctx context.Context, store control.Store, name string) (cp Checkpoint, found bool, err error) {
	value, found, err := store.Get(ctx, checkpointKey(name))
	if err != nil {
		return Checkpoint{}, false, fmt.Errorf("read checkpoint of %s: %w", name, err)
	}
	if !found {
		return Checkpoint{}, false, nil
	}
	if err := jsonrecord.Decode(value, jsonrecord.First, &cp); err != nil {
		return Checkpoint{}, false, sink.Fatalf(restartHint, "read checkpoint of %s: %w", name, err)
	}
	return cp, true, nil
}

// Forget removes the checkpoint of a name. A projector of that name then begins at its Config.Start.
func Forget(ctx context.Context, store control.Store, name string) error {
	if err := store.Delete(ctx, checkpointKey(name)); err != nil {
		return fmt.Errorf("remove checkpoint of %s: %w", name, err)
	}
	return nil
}

// resume returns the checkpoint from which the projector continues. If none is saved, Config.Start determines it.
func (p *Projector) resume(ctx context.Context) (Checkpoint, error) {
	cp, found, err := LoadCheckpoint(ctx, p.parts.Control, p.cfg.Name)
	if err != nil {
		return Checkpoint{}, err
	}
	j := p.parts.Journal
	if !found {
		after, err := begin(ctx, j, p.cfg.Start)
		if err != nil {
			return Checkpoint{}, fmt.Errorf("begin at %s: %w", p.cfg.Start, err)
		}
		cp = Checkpoint{Offset: after, JournalID: j.Identity()}
		p.log.Info("projector begins", "at", p.cfg.Start.String(), "after", after)
		return cp, p.put(ctx, cp) // so that it begins at the same place if it ends before its first event
	}
	if id := j.Identity(); cp.JournalID != id {
		return Checkpoint{}, sink.Fatalf(restartHint,
			"the checkpoint is of journal %s, not of %s: its offset means nothing here", cp.JournalID, id)
	}
	if head := j.Head().Offset; cp.Offset > head {
		return Checkpoint{}, sink.Fatalf("restore the newer journal, or "+restartHint,
			"the journal ends at %s, before the checkpoint at %s: it is an older copy", head, cp.Offset)
	}
	if err := j.Retains(cp.Offset + 1); err != nil && !p.cfg.GapAtExpiry {
		return Checkpoint{}, projectors.NotRetained(ctx, j, cp.Offset+1, err)
	}
	return cp, nil
}

func (p *Projector) put(ctx context.Context, cp Checkpoint) error {
	cp.Time = time.Now().UTC()
	return jsonrecord.Write(ctx, p.parts.Control, checkpointKey(p.cfg.Name), cp)
}

// save saves the checkpoint, when it has moved. Only then may the journal drop what is before it.
func (p *Projector) save(ctx context.Context) error {
	cp := p.checkpoint()
	if cp.Offset == p.saved {
		return nil
	}
	if err := p.repeat(ctx, func() error { return p.put(ctx, cp) }); err != nil {
		return err
	}
	p.saved, p.savedAt = cp.Offset, time.Now()
	p.parts.Journal.Retain(p.cfg.Name, cp.Offset)
	return nil
}

// due returns the time until the checkpoint must be saved.
func (p *Projector) due() time.Duration { return p.cfg.CheckpointInterval - time.Since(p.savedAt) }
