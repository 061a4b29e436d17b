package projectors

import (
	"cmp"
	"context"
	"runtime"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// Config configures a Runner. Zero fields have their defaults.
type Config struct {
	// Name names the projector in status, metrics, logs and dead letters, and its claim on the journal:
	// "order_summary.search". Required, unique.
	Name string
	// Sink names the kind of sink: "search", "cache" or "postgres". Required.
	Sink string
	// Epoch is the source's epoch: system identifier and timeline. A generation of another epoch is built again, unless
	// that epoch is an earlier one of the same history.
	Epoch string
	// Epochs has the earlier epochs of the source's history, each with the position at which it ended. Default none.
	Epochs map[string]pglogrepl.LSN
	// Gap is the offset of the last gap in the journal. A generation with an older checkpoint is built again. Default
	// 0: none.
	Gap event.Offset
	// MayBeBackup reports that journal and mirror may be an old copy, which was not compared with the source. If the live
	// generation is ahead of them, the runner stops, because a build would replace its documents by older ones.
	MayBeBackup bool
	// Deployments are the present and the earlier names of this deployment, the present one first. The runner replaces
	// a live generation of another deployment only if a Rebuild requests that. Default none: every generation counts as
	// this deployment's.
	Deployments []string
	// Lease is the right to write the view. Each Run fences the sink with its term before it reads a checkpoint. When the
	// lease is lost, Run and Serve return an error that wraps journal.ErrFenced. Default none: writes have no term.
	Lease sink.Lease

	// Compile compiles the definition that a generation stores (Info.Definition) with the tables as they are now. It
	// makes the mirror keep the indexes that the definition needs. If the text can be compiled in several ways, it
	// chooses the one with the generation's hash. Default none: the runner can then neither follow a generation of
	// another definition nor roll back to it.
	Compile func(ctx context.Context, built sink.Info) (Definition, error)
	// Serving is called when readers begin to see documents of another definition: after a promotion, or when the
	// runner has found out which generation is live. It must not wait for the runner. Default: nothing is called.
	Serving func(Definition)
	// Changed is called after the runner has entered a State or StepWaiting, or has stopped. It must not wait for the
	// runner. Default: nothing is called.
	Changed func()
	// Switch reports whether a generation of a definition may be promoted now, with a channel that is closed when the
	// answer may have changed. Until then the generation follows the journal. Switch must not block. Default: always
	// open.
	Switch func(*views.View) (open bool, changed <-chan struct{})
	// AllowMissing is asked before a generation is refused with a MissingError, and may allow its promotion. Default:
	// only a context from the function AllowMissing allows it.
	AllowMissing func() bool
	// Replaces returns the runners in other sinks that serve readers until this runner has a live generation. Its first
	// generation is compared with theirs; see MissingError. Default none.
	Replaces func() []*Runner
	// InPlace keeps the live generation for another compilation of its definition; see Runner.Redefine. PauseBranches
	// needs it. Default: another generation is built.
	InPlace bool
	// Tracer receives a span for each traced transaction that affects the live generation. Default none.
	Tracer Tracer
	// Vectors gives documents their vectors, if the view has an embedding section and the generation is a VectorHolder.
	// Fill ignores it. Default none: documents have no vectors.
	Vectors *Vectors

	// PieceDocuments is how many documents one Write has at most. Default 1,000.
	PieceDocuments int
	// PieceBytes is the size of bodies, in bytes, at which a Write has enough documents. One document may exceed it.
	// Writes are smaller if Memory has no room. Default 4 MiB.
	PieceBytes int
	// Workers is how many pieces are composed and written at once. Documents in flight are at most Workers times
	// PieceDocuments. Default: the number of processors, at most 4.
	Workers int
	// RoundKeys is the minimum number of keys that a round remembers, so that it composes no document twice. The same
	// number applies to the joins that it has followed. A round remembers more while Memory has room. After that it
	// forgets some, and repeats their work if another event affects them. Default 10,000.
	RoundKeys int
	// StallMax is how long a piece of a round may fail before the round is given up. It begins again from a newer
	// snapshot, so that an outage of the sink does not keep an old one open. Default 30s.
	StallMax time.Duration

	// MaxAttempts is how often the runner tries to write a document that the sink refuses permanently, before it parks
	// it. Default 3.
	MaxAttempts int
	// StopOnPermanent makes the runner stop instead of parking a document.
	StopOnPermanent bool
	// RetryFatal makes Serve run the runner again, after a pause, when a fatal error has stopped it.
	RetryFatal bool
	// Backoff spaces repeated attempts, of whole calls and of single documents. Default 50ms to 15s.
	Backoff backoff.Config

	// CheckpointInterval is the least time between two checkpoints while documents are being written. It limits what is
	// written again after a crash. Default 250ms.
	CheckpointInterval time.Duration
	// CheckpointIdle is the least time between two checkpoints while no event touches the view. Default 1m.
	CheckpointIdle time.Duration
	// CheckpointEvents is the maximum number of events between two checkpoints, regardless of the intervals. It also
	// applies within a long round. Default 65,536.
	CheckpointEvents int

	// VerifySample is how many documents of a new generation are compared with what the definition yields, before
	// readers see it. They are spread over its keys, and read back from the sink. The number of documents is compared,
	// too. Default 1,000; negative compares nothing.
	VerifySample int

	// Congestion is shared by the runners of one sink in this process. Default one of its own: then only the live
	// generation of the same view slows down a fill.
	Congestion *Congestion
	// Circuit is shared by the runners of one sink in this process, and by its readers. Default one of its own, whose
	// pauses are those of Backoff.
	Circuit *sink.Circuit
	// Memory is shared by the runners of one sink in this process. Default one of its own, of 64 MiB.
	Memory *Memory
	// Dispatcher is shared by the runners of one mirror. Default one of its own.
	Dispatcher *Dispatcher
	// RebuildRate is how many documents per second are written to a new generation at most. Default 0: as many as
	// possible without making live generations late.
	RebuildRate int

	// KeepGenerations is how many other generations stay after a promotion, for Rollback. They are no longer written,
	// and the journal keeps nothing for them. Rollback is possible while the journal still reaches back to their
	// checkpoint. Default 1; negative keeps none.
	KeepGenerations int
	// StopTimeout limits the time for saving the last checkpoint when the runner stops. Default 5s.
	StopTimeout time.Duration
}

// withDefaults returns the configuration with defaults for zero fields.
func (c Config) withDefaults() Config {
	c.PieceDocuments = cmp.Or(c.PieceDocuments, 1000)
	c.PieceBytes = cmp.Or(c.PieceBytes, 4<<20)
	c.Workers = cmp.Or(c.Workers, min(runtime.GOMAXPROCS(0), 4))
	c.RoundKeys = cmp.Or(c.RoundKeys, 10_000)
	c.StallMax = cmp.Or(c.StallMax, 30*time.Second)
	c.MaxAttempts = cmp.Or(c.MaxAttempts, 3)
	c.CheckpointInterval = cmp.Or(c.CheckpointInterval, 250*time.Millisecond)
	c.CheckpointIdle = cmp.Or(c.CheckpointIdle, time.Minute)
	c.CheckpointEvents = cmp.Or(c.CheckpointEvents, 65_536)
	c.VerifySample = cmp.Or(c.VerifySample, 1000)
	c.KeepGenerations = cmp.Or(c.KeepGenerations, 1)
	if c.Congestion == nil {
		c.Congestion = &Congestion{}
	}
	if c.Dispatcher == nil {
		c.Dispatcher = &Dispatcher{}
	}
	if c.Circuit == nil {
		c.Circuit = sink.NewCircuit(sink.CircuitConfig{Pauses: c.Backoff})
	}
	if c.Memory == nil {
		c.Memory = NewMemory(64 << 20)
	}
	c.StopTimeout = cmp.Or(c.StopTimeout, 5*time.Second)
	return c
}
