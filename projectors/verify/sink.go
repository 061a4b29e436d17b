package verify

import (
	"context"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/mirror"
)

// Sink is a view in one sink.
type Sink struct {
	Name      string // "search", "cache"
	Documents Documents
	Projector Projector
	// Congestion slows the comparison down while live changes are late. It may be nil.
	Congestion *projectors.Congestion
}

// Documents reads what a sink holds of a view, in its live generation. Many goroutines call Get at once, so it
// must combine their reads into few requests.
type Documents interface {
	Get(ctx context.Context, id string) (Held, error)
	// IDs visits the id of every document; see sink.Generation.
	IDs(ctx context.Context, visit func(id string) error) error
}

// Held is what a sink holds under one id. Its zero value stands for no document.
type Held struct {
	Body []byte // JSON
	// Version is the version of the last write, which may be a deletion; 0 if the sink does not report it.
	Version event.Offset
	// Expired is set if the sink has nothing, and may have dropped the document at the end of its time to live.
	Expired bool
	// Foreign describes what the sink has if that is not a document of the projector, else it is "".
	Foreign string
}

// Projector is what verify needs of a *projectors.Runner.
type Projector interface {
	Status() projectors.Status
	Wait(ctx context.Context, lsn pglogrepl.LSN) (mirror.Progress, error)
	// Refresh writes documents again, as they should be.
	Refresh(ctx context.Context, ids []string) error
}
