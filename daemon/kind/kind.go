package kind

import (
	"context"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/views/plan"
)

// Kind reads the settings of one kind of deployed object, such as relays. It needs no open deployment.
// Every function may be nil.
type Kind struct {
	// Names returns the names of the configured projectors, which projectors.overrides may use.
	Names func(*config.Config) []string
	// Check returns the problems that "lanternist check" reports.
	Check func(context.Context, *config.Config) []Problem
	// Adopt copies the settings that apply can change from next to running. It replaces maps, and does not write into
	// them.
	Adopt func(running, next *config.Config)
	// Describe returns the objects of a configuration that apply can change. It needs no daemon.
	Describe func(*config.Config) ([]plan.Object, error)
}

// Service has the open objects of one kind. The zero value does nothing.
type Service struct {
	// Objects make the objects that apply can change. The remaining fields are for what is the same until the daemon
	// stops.
	Objects []*ObjectKind
	// Projectors appear in status and metrics. The API replays them and redrives their dead letters.
	Projectors []reads.Replayer
	// Tasks start and stop with the projectors of views. Each blocks until its context ends, and reports its own
	// errors.
	Tasks []func(context.Context)
	// Jobs start and stop with ingest, before the projectors. Each blocks until its context ends. Its error stops the
	// daemon.
	Jobs []func(context.Context) error
	// Expose adds components and metrics to the parts of the API; may be nil.
	Expose func(*httpapi.Parts) error
}
