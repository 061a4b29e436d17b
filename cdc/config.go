package cdc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/secret"
)

// Config says which tables of which database are captured, and how. A zero value of a field that names a
// default stands for that default; [DefaultConfig] has them all filled in.
type Config struct {
	// URL of the database as libpq understands it, with host, user, password, database and TLS settings
	// (sslmode, sslrootcert, …). Required.
	URL string `yaml:"url"`
	// RenewableURL replaces URL, and is read again after a refused login. Default: none.
	RenewableURL *secret.Value `yaml:"-" json:"-"`
	// Slot is the name of the logical replication slot: lower-case letters, digits and underscores, at most 63.
	// Each reader needs its own. Default: lanternist.
	Slot string `yaml:"slot"`
	// Publication is the name of the publication. Default: lanternist.
	Publication string `yaml:"publication"`
	// Tables that are captured: "public.orders", or "public.*" for every ordinary and partitioned table of a
	// schema. A name without a schema is in public. Names are taken as they are written, or in double quotes
	// when they contain dots. Required.
	Tables []string `yaml:"tables"`
	// ExcludeColumns are left out of definitions, changes and copies: "public.users.password". " if exists" may follow;
	// see CheckExclusions. The publication is not changed for them. Default: none.
	ExcludeColumns []string `yaml:"exclude_columns"`
	// SecretKey returns a column of a table's key that must not be captured, or "". Such a table is not added to the
	// publication. Default: none.
	SecretKey func(*row.Schema) string `yaml:"-"`
	// NamedTables is Tables as the user wrote it, if the program changes Tables. A table that has all columns of
	// another counts as a copy. A copy inherits the excluded columns, unless it is named here. Default: Tables.
	NamedTables []string `yaml:"-"`
	// Columns remembers which columns are withheld. Default: none, so that only present names and lists count.
	Columns *ColumnMemory `yaml:"-"`
	// SystemID is the State.ControlID that the server must have. Connections for queries to another server fail with
	// ErrSourceChanged. Default: any server.
	SystemID string `yaml:"-"`
	// Admit is called with each new connection for queries. An error from it fails the connection. Default: none.
	Admit func(context.Context, *pgx.Conn) error `yaml:"-"`
	// ApplicationName is the application_name of all connections. One in URL is appended to it. Default: that of URL, or
	// lanternist.
	ApplicationName string `yaml:"-"`
	// TakeSlot lets a Reader terminate the connection that holds its slot. It is called after that connection was found,
	// and returns nil only if this process is still the one that may read the slot. Default none: the Reader waits for
	// SlotTimeout.
	TakeSlot func(context.Context) error `yaml:"-"`
	// LeaveAtShutdown makes a Reader disconnect after one second instead of three if the server shuts down while a
	// delivery blocks. Set it if deliveries may be stored on that same server. Default: false.
	LeaveAtShutdown bool `yaml:"-"`

	// CreateSlot lets Setup create the slot when it does not exist. Default in DefaultConfig: true.
	CreateSlot bool `yaml:"create_slot"`
	// Temporary makes the slot that Setup creates a temporary one. The Reader needs the same value. Default: none.
	Temporary *TemporarySlot `yaml:"-" json:"-"`
	// CreatePublication lets Setup create the publication and add tables to it. Default in DefaultConfig: true.
	CreatePublication bool `yaml:"create_publication"`

	// BatchBytes is about how many bytes of changes one Delivery holds at most, unless a single change is
	// larger. Default: 1 MiB.
	BatchBytes int `yaml:"batch_bytes"`
	// BatchChanges is how many changes one Delivery holds at most. Default: 16384.
	BatchChanges int `yaml:"batch_changes"`
	// QueueBytes is how many received bytes wait to be decoded before the reader stops reading from the
	// server. Default: 4 times BatchBytes.
	QueueBytes int `yaml:"queue_bytes"`
	// SpoolBytes is how much disk space may hold large transactions that Postgres 14 and later send before their commit.
	// Deliveries are the same with and without it. Default 0: the server sends each transaction after its commit.
	SpoolBytes int64 `yaml:"spool_bytes"`
	// SpoolDir is an existing folder on that disk. The files have no names, and are encrypted. Required with SpoolBytes.
	SpoolDir string `yaml:"spool_dir"`

	// Gather is the least time between two deliveries of transactions while no caller asks for a position, at most
	// 100ms. Default 0: each is delivered as soon as possible.
	Gather time.Duration `yaml:"gather"`

	// ConnectTimeout bounds one attempt to connect, unless the URL has connect_timeout. Default: 10s.
	ConnectTimeout time.Duration `yaml:"connect_timeout"`
	// ReceiveTimeout is how long the server may be silent before the connection counts as lost. In this time the server
	// is asked for an answer three times. Default: 60s.
	ReceiveTimeout time.Duration `yaml:"receive_timeout"`
	// ReconnectDelayMin bounds the first wait before connecting again. Waits are random below their bound, which
	// doubles with each attempt that delivered nothing. Default: 200ms.
	ReconnectDelayMin time.Duration `yaml:"reconnect_delay_min"`
	// ReconnectDelayMax bounds every wait. Default: 15s.
	ReconnectDelayMax time.Duration `yaml:"reconnect_delay_max"`
	// SlotTimeout bounds the wait for a slot that another connection holds; after a crash the server may need
	// its wal_sender_timeout to notice. Default: 90s.
	SlotTimeout time.Duration `yaml:"slot_timeout"`
	// CreateTimeout bounds the creation of a slot, which waits for every transaction open at that moment.
	// Default: 60s.
	CreateTimeout time.Duration `yaml:"create_timeout"`
}

// DefaultConfig returns a Config with every default. The caller sets URL and Tables.
func DefaultConfig() Config {
	return Config{CreateSlot: true, CreatePublication: true}.withDefaults()
}

func (c Config) withDefaults() Config {
	c.Slot = cmp.Or(c.Slot, "lanternist")
	c.Publication = cmp.Or(c.Publication, "lanternist")
	c.BatchBytes = cmp.Or(c.BatchBytes, 1<<20)
	c.BatchChanges = cmp.Or(c.BatchChanges, 16384)
	c.QueueBytes = cmp.Or(c.QueueBytes, 4*c.BatchBytes)
	c.ConnectTimeout = cmp.Or(c.ConnectTimeout, 10*time.Second)
	c.ReceiveTimeout = cmp.Or(c.ReceiveTimeout, time.Minute)
	c.ReconnectDelayMin = cmp.Or(c.ReconnectDelayMin, 200*time.Millisecond)
	c.ReconnectDelayMax = cmp.Or(c.ReconnectDelayMax, 15*time.Second)
	c.SlotTimeout = cmp.Or(c.SlotTimeout, 90*time.Second)
	c.CreateTimeout = cmp.Or(c.CreateTimeout, time.Minute)
	return c
}

var slotName = regexp.MustCompile(`^[a-z0-9_]{1,63}$`)

// Validate returns every error of the configuration that can be seen without a database.
func (c Config) Validate() error {
	c = c.withDefaults()
	var errs []error
	if c.URL == "" {
		errs = append(errs, errors.New("url: missing"))
	} else if _, err := normalConfig(c); err != nil {
		errs = append(errs, fmt.Errorf("url: %w", err))
	}
	if !slotName.MatchString(c.Slot) {
		errs = append(errs, fmt.Errorf("slot: %q: only lower-case letters, digits and underscores, at most 63", c.Slot))
	}
	if len(c.Tables) == 0 {
		errs = append(errs, errors.New("tables: none named"))
	}
	for _, name := range c.Tables {
		if _, err := parseTable(name); err != nil {
			errs = append(errs, fmt.Errorf("tables: %w", err))
		}
	}
	if _, err := parseExclusions(c.ExcludeColumns); err != nil {
		errs = append(errs, err)
	}
	if c.SpoolBytes > 0 && c.SpoolDir == "" {
		errs = append(errs, errors.New("spool_dir: missing"))
	}
	return errors.Join(errs...)
}
