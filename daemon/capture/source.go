// Package capture reads the source into the journal and the mirror. It is the only writer of the journal.
//
// A Source makes sure that the stores belong to the database, and has the steps of a start that write. They are called
// in this order: SetUp, OpenJournal, Settle. A Capture then runs the reader, the pump and the loader. Which tables are
// wanted, and what becomes of the events, is left to package daemon.
//
// In a cluster, only the leader has a Source. On the other nodes, a Follower keeps the mirror equal to the leader's.
//
// A RecoveryTracker records what the daemon has found after each gap.
package capture

import (
	"cmp"
	"context"
	"log/slog"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/sensitive"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/cluster"
)

// Deployed gives a Source the captured tables and the live generations. It must be safe for concurrent use.
type Deployed interface {
	// CapturedNames returns the captured tables in the form of cdc.Config.Tables.
	CapturedNames() []string
	// ConfigInForce returns the settings with the changes of apply, or nil during the start.
	ConfigInForce() *config.Config
	// LiveGenerations returns the live generation of each projector of a view, or 0 if it is not known.
	LiveGenerations() map[string]int
}

// Source is the database of a deployment, with the record of the identities that belong to it.
type Source struct {
	// Gap is the gap that this start has accepted, or nil. SetUp sets it.
	Gap *PendingGap
	// StartedOver means that this start has begun the journal with a gap, because all earlier state was removed.
	// OpenJournal sets it.
	StartedOver bool
	// IsFirst means that no start has been completed, and that the slot may exist. SetUp sets it.
	IsFirst bool
	// Temporary makes the slot a temporary one. It is set before SetUp, and may be nil.
	Temporary *cdc.TemporarySlot

	cfg      *config.Config
	log      *slog.Logger
	stores   *stores.Stores
	deployed Deployed

	source     *cdc.Source
	columns    *cdc.ColumnMemory // replaced only by SetUp
	identity   *identity.Record
	identityMu sync.Mutex // held while the record is changed or written
	findings   identity.Findings

	tablesDigest string // from before SetUp has read the catalog; "" if it has not

	waits  bool                        // the daemon keeps running during an outage
	facts  *identity.Facts             // with which AllowOutage has found no outage, or nil
	stored []*row.Schema               // the captured tables of a detached start, or none
	outage atomic.Pointer[wire.Outage] // why the daemon cannot read the source; nil while it can
	system atomic.Pointer[string]      // see wire.Outage.System; may be nil

	confirm func(context.Context) error // see SetUpOptions.Confirm; may be nil
	loads   *cluster.LoadKeeper         // set by OpenJournal; nil without a cluster
}

// OpenSource returns the source of open stores, which have the log and the mirror. It neither connects nor writes.
func OpenSource(ctx context.Context, cfg *config.Config, open *stores.Stores, deployed Deployed, log *slog.Logger) (*Source, error) {
	columns, err := ingest.ReadColumnMemory(ctx, open.Control)
	if err != nil {
		return nil, err
	}
	return &Source{cfg: cfg, log: log, stores: open, deployed: deployed, columns: columns}, nil
}

// SourceConfig returns how the source is read.
func SourceConfig(c *config.Config) cdc.Config {
	s := cdc.DefaultConfig()
	s.URL, s.RenewableURL, s.LeaveAtShutdown = c.Source.URL.Reveal(), c.Source.URL.Renewable(), c.Journal.InPostgres()
	s.Slot = c.Source.Slot
	s.Publication = c.Source.Publication
	s.Tables, s.NamedTables, s.ExcludeColumns = c.Source.Tables, c.Source.Tables, c.Source.ExcludeColumns
	s.SecretKey = sensitive.ParseColumns(c.Source.ReviewedColumns).SecretKey
	s.Gather = c.Source.Gather.D()
	s.CreateSlot, s.CreatePublication = *c.Source.Create, *c.Source.Create
	s.BatchBytes = int(c.Source.BatchBytes)
	s.SpoolBytes, s.SpoolDir = int64(c.Source.Spool), c.Path(c.Mirror.Dir)
	if c.Cluster != nil {
		s.ApplicationName = cluster.ApplicationName(c.Source.Slot, c.Cluster.Node)
	}
	return s
}

// Config returns how the source is read, with all captured tables.
func (s *Source) Config() cdc.Config {
	source := SourceConfig(s.cfg)
	source.Tables, source.Columns, source.TakeSlot = s.deployed.CapturedNames(), s.columns, s.confirm
	source.Temporary = s.Temporary
	source.SecretKey = func(table *row.Schema) string { // apply changes the list
		return sensitive.ParseColumns(cmp.Or(s.deployed.ConfigInForce(), s.cfg).Source.ReviewedColumns).SecretKey(table)
	}
	return source
}

// PinnedConfig is Config for queries to the known server only. After a major upgrade another server has the same
// address, and the queries fail. So nothing on it is treated as a change until the reader notices the upgrade.
func (s *Source) PinnedConfig() cdc.Config {
	source := s.Config()
	source.SystemID = s.source.ControlID
	return source
}

// Lineage identifies the history that events, tokens and generations belong to.
type Lineage struct {
	Source      event.Source             // that events name
	Epoch       string                   // of the source; tokens and generations of another epoch are invalid
	Epochs      map[string]pglogrepl.LSN // the earlier epochs that this one continues, and up to which position
	Gap         event.Offset             // of the last gap in the journal
	Deployment  string                   // the present name of the deployment
	Deployments []string                 // the present and the earlier names
	MayBeBackup bool                     // neither the slot nor the nodes of a shared state show whether the journal is current
}

// Lineage returns the lineage. It is complete after OpenJournal, and then stays the same.
func (s *Source) Lineage() Lineage {
	s.identityMu.Lock()
	defer s.identityMu.Unlock()
	r := s.identity
	return Lineage{
		Source: r.EventSource(), Epoch: s.epoch(), Epochs: r.Epochs, Gap: r.Gap,
		Deployment: identity.Deployment(&r.Source, r.Slot.Name), Deployments: r.Deployments,
		MayBeBackup: s.isDetached() && !s.cfg.Journal.InPostgres() && s.cfg.Cluster == nil,
	}
}

// epoch returns the name of the source's history.
func (s *Source) epoch() string { return epochOf(s.source) }

func epochOf(s *cdc.Source) string { return s.SystemID + "-" + strconv.Itoa(int(s.Timeline)) }
