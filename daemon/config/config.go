// Package config reads the YAML file that a user writes. It has the file's structure and defaults,
// and reports all errors at once.
//
// Nothing else reads YAML settings, flags or the environment; every other package is handed its own Config.
// A value may refer to the environment (${DATABASE_URL}) or to a file (${file:/run/secrets/token}); that is the
// only way to hand over a secret, and what a reference stands for is never printed (see Masked). A variable
// may have a default: ${SLOT:-lanternist}.
//
// The section environments has further settings by name, and $LANTERNIST_ENV selects those that are merged into the
// file before it is read. A Config has only the result. So a sink exists because the file says so, never because its
// variable happens to be set, and the settings that need a sink stand beside it.
package config

import "time"

// Config is the content of lanternist.yaml.
type Config struct {
	// Source is the Postgres database that is read.
	Source Source `yaml:"source"`
	// Journal is the durable stream of events.
	Journal Journal `yaml:"journal"`
	// Cluster makes the daemon one of several nodes. Default: it is the only one.
	Cluster *Cluster `yaml:"cluster,omitempty"`
	// Archive is where the journal's past is kept. Default: nowhere.
	Archive *Archive `yaml:"archive"`
	// Mirror is the local copy of the captured tables.
	Mirror Mirror `yaml:"mirror"`
	// Control is where small durable state is stored: schema versions, dead letters, identity.
	Control Control `yaml:"control"`
	// Elasticsearch holds the views with a search section. Default: Postgres holds them.
	Elasticsearch *Elasticsearch `yaml:"elasticsearch"`
	// Redis holds the views with a cache section. Default: Postgres holds them.
	Redis *Redis `yaml:"redis"`
	// Postgres holds views in tables: those with a postgres section, and all whose own sink is not configured.
	Postgres *Postgres `yaml:"postgres"`
	// Embedders has, by name, the services that compute vectors for views with an embedding section. Default none.
	Embedders map[string]Embedder `yaml:"embedders,omitempty"`
	// HTTP is the query API.
	HTTP HTTP `yaml:"http"`
	// Access has the keys and the issuers of JWTs that the API accepts. Default: only HTTP.Token.
	Access *Access `yaml:"access,omitempty"`
	// Projectors holds what all projectors share.
	Projectors Projectors `yaml:"projectors"`
	// DeadLetters configures the alert about documents and events that sinks refuse.
	DeadLetters DeadLetters `yaml:"deadletters"`
	// Privacy declares which data is personal. Default: none.
	Privacy *Privacy `yaml:"privacy"`
	// Snapshot bounds the first load of a table.
	Snapshot Snapshot `yaml:"snapshot"`
	// Events configures which events there are, and what their consumers get.
	Events Events `yaml:"events"`
	// Processes configures the services that processes call.
	Processes Processes `yaml:"processes,omitempty"`
	// Telemetry configures traces. Default: none.
	Telemetry Telemetry `yaml:"telemetry,omitempty"`
	// Log configures the daemon's log.
	Log Log `yaml:"log"`
	// Views are the files that declare views. Required, unless there are consumers, processes or an audit index.
	Views Views `yaml:"views"`

	// Dir is the folder of the file: relative paths start there.
	Dir string `yaml:"-"`
	// File is the path the configuration was read from, for messages.
	File string `yaml:"-"`
	// Texts has the files that a daemon has accepted. Load sets only the text of this one, and no method uses it.
	Texts Texts `yaml:"-"`

	lines    map[string]int     // of the file: dotted path of a key → its line
	warnings Problems           // see Overlooked
	settings map[Problem]string // see SettingOf

	redelivery Duration // the default of FirstRedelivery, or 0 if projectors.backoff_first is set
}

// Source is the Postgres database that is read.
type Source struct {
	// URL of the database, as libpq takes it; TLS through sslmode, sslrootcert, sslcert and sslkey. Required.
	URL Secret `yaml:"url"`
	// Tables that are captured: "public.orders", or all of a schema: "public.*". A * in the schema stands for any text:
	// "tenant_*.*", "tenant_*.orders". Required.
	Tables []string `yaml:"tables"`
	// Columns is "all", or ColumnsUsed. Default all.
	Columns string `yaml:"columns,omitempty"`
	// ExcludeColumns lists columns whose values the daemon drops on receipt, before it stores anything:
	// "public.users.password", "tenant_*.users.password". Default none.
	ExcludeColumns []string `yaml:"exclude_columns"`
	// ReviewedColumns lists columns that are sent although they look like secrets, in the form of ExcludeColumns. No
	// warning calls them secret or personal. Default none.
	ReviewedColumns []string `yaml:"reviewed_columns,omitempty"`
	// Slot is the replication slot's name. Default "lanternist".
	Slot string `yaml:"slot"`
	// Publication is the publication's name. Default "lanternist".
	Publication string `yaml:"publication"`
	// Create lets Lanternist create the slot and create or extend the publication. Default true.
	Create *bool `yaml:"create"`
	// Gather is the least time between two batches while no read waits for a token. Default none, at most 100ms.
	Gather Duration `yaml:"gather,omitempty"`
	// BatchBytes bounds what one batch takes from the stream. Default 1MiB, at most 64MiB.
	BatchBytes Size `yaml:"batch_bytes"`
	// Spool is how much of the mirror's disk may hold large transactions that are received before their commit. Default
	// none: Postgres sends each transaction after its commit. At least 1MiB.
	Spool Size `yaml:"spool,omitempty"`
	// SchemaChange is what happens to the views of a table that has changed. "follow" continues those that can still be
	// compiled. Until the change is acknowledged, "evolve" pauses those that use what has changed, and "halt" pauses all
	// views of the table. Default follow.
	SchemaChange string `yaml:"schema_change"`
	// SchemaChangeExcept lists the tables that use "halt", or "evolve" if SchemaChange is "halt". Default none.
	SchemaChangeExcept []string `yaml:"schema_change_except"`
	// SchemaCheck is how often the catalog is checked for changes that the stream does not send. Default 5s.
	SchemaCheck Duration `yaml:"schema_check"`
	// OnGap is what the daemon does if changes can no longer be read: "exit", "wait" for a person, or "recover".
	// Default recover.
	OnGap string `yaml:"on_gap"`
}

// ColumnsUsed is the Source.Columns with which only keys and the columns that files use are stored.
const ColumnsUsed = "used"

// Journal says where the journal is and how much it keeps.
type Journal struct {
	// Dir of the embedded journal. Default "data/journal".
	Dir string `yaml:"dir"`
	// URL of the Postgres database (postgres://…) or the NATS servers (nats://…) that store the journal and the control
	// store; instead of Dir.
	URL Secret `yaml:"url"`
	// Schema for the tables in Postgres. It is created, and never captured. Default "lanternist_state".
	Schema string `yaml:"schema,omitempty"`
	// Stream is the JetStream stream's name. Default "lanternist".
	Stream string `yaml:"stream"`
	// Replicas of the JetStream stream. Default 1.
	Replicas int `yaml:"replicas"`
	// StreamSize limits each of the three streams on NATS, for accounts that require a limit. Default none.
	StreamSize Size `yaml:"stream_size,omitempty"`
	// Retention bounds the journal. What an active projector still needs is never dropped.
	Retention Retention `yaml:"retention"`
}

// Retention bounds the journal by age and by size.
type Retention struct {
	// Age of the oldest batch that is kept. Default 7d.
	Age Duration `yaml:"age"`
	// Size on disk. Default 50GiB, and 5GiB in Postgres. It is at most a third of Journal.StreamSize.
	Size Size `yaml:"size"`
}

// Archive configures where events that leave the journal are kept, together with checkpoints of the mirror.
type Archive struct {
	// URL of a blob store: file://data/archive (a folder; relative ones are relative to this file), s3://bucket,
	// gs://bucket or azblob://container. Credentials come from the environment. Required.
	URL Secret `yaml:"url"`
	// FileSize is how much of the journal one file of the archive holds, before compression. Default 64MiB.
	FileSize Size `yaml:"file_size"`
	// Every is how long events wait at most before they are archived, even if they fill no file. Default 1h.
	Every Duration `yaml:"every"`
	// Checkpoints are copies of the mirror, from which an earlier state of a view can be built.
	Checkpoints Checkpoints `yaml:"checkpoints"`
}

// Checkpoints configures the copies of the mirror in the archive.
type Checkpoints struct {
	// Every is how long after the last copy the next one is made. Default 24h.
	Every Duration `yaml:"every"`
	// Keep is how many copies are kept. Default 7; 0 makes none.
	Keep *int `yaml:"keep"`
}

// Mirror configures the local copy of the tables.
type Mirror struct {
	// Dir of the mirror. Default "data/mirror".
	Dir string `yaml:"dir"`
	// Cache is the memory for blocks that were read and for rows not yet on disk. Default 64MiB, at least 32MiB.
	Cache Size `yaml:"cache"`
	// IndexColumns makes the index of a join also hold the columns that views read. Default true.
	IndexColumns *bool `yaml:"index_columns"`
}

// Control says where small durable state is.
type Control struct {
	// Dir of the embedded store. Default "data/control". With Journal.URL the store is beside the journal, and
	// this is where a store that has to be moved is looked for.
	Dir string `yaml:"dir"`
}

// Elasticsearch is a cluster that holds search views.
type Elasticsearch struct {
	// URL of the cluster; several are separated by commas. Required.
	URL Secret `yaml:"url"`
	// Username and Password, or APIKey, when the cluster wants them. Default none.
	Username string `yaml:"username"`
	Password Secret `yaml:"password"`
	APIKey   Secret `yaml:"api_key"`
	// AWSRegion is the region of a domain of Amazon OpenSearch Service; requests are then signed. Default none.
	AWSRegion string `yaml:"aws_region"`
	// CAFile is a PEM file with the authority that signed the cluster's certificate. Default the system's.
	CAFile string `yaml:"ca_file"`
	// Fingerprint is the SHA-256, in hexadecimal, of a certificate of the cluster's chain; nothing else of the chain is
	// then checked. Default none.
	Fingerprint string `yaml:"fingerprint"`
	// Prefix of all index and alias names. Default none.
	Prefix string `yaml:"prefix"`
	// BulkBytes bounds one bulk request. Default 5MiB.
	BulkBytes Size `yaml:"bulk_bytes"`
	// BulkTimeout is how long to wait for the answer to a bulk request; after a timeout, the next one is smaller.
	// Default 1m.
	BulkTimeout Duration `yaml:"bulk_timeout"`
}

// Redis is a server that holds cached views.
type Redis struct {
	// URL of the server: redis:// or, with TLS, rediss://. Required.
	URL Secret `yaml:"url"`
	// CAFile is a PEM file with the authority that signed the server's certificate. Default the system's.
	CAFile string `yaml:"ca_file"`
	// CertFile is a PEM file with the client's certificate. It needs KeyFile. Default none.
	CertFile string `yaml:"cert_file,omitempty"`
	// KeyFile is a PEM file with the private key of that certificate. Default none.
	KeyFile string `yaml:"key_file,omitempty"`
	// Prefix of all keys. Default "lanternist:".
	Prefix *string `yaml:"prefix"`
	// Timeout is how long to wait for an answer. Default 5s.
	Timeout Duration `yaml:"timeout"`
}

// Postgres is a database that holds views in tables.
type Postgres struct {
	// URL of the database: the source itself, another one on its server, or another server. Required.
	URL Secret `yaml:"url"`
	// Schema for the tables and the SQL views. It is created, and never captured. Default "lanternist_views".
	Schema string `yaml:"schema"`
	// Connections is the greatest number of connections. Default 16.
	Connections int `yaml:"connections"`
	// Timeout is how long to wait for an answer. Default 30s.
	Timeout Duration `yaml:"timeout"`
}

// HTTP is the query API.
type HTTP struct {
	// Listen is host:port. Default 127.0.0.1:8080. Another host than loopback requires Token or Config.Access.
	Listen string `yaml:"listen"`
	// Token that clients must send as "Authorization: Bearer …". Default none.
	Token Secret `yaml:"token"`
	// TLSCert and TLSKey are PEM files; both or none. Default none: plain HTTP.
	TLSCert string `yaml:"tls_cert"`
	TLSKey  string `yaml:"tls_key"`
	// Prefix is the path under which clients reach the API through a reverse proxy, such as /lanternist. Default none.
	Prefix string `yaml:"prefix"`
	// CORS lists the origins of browser applications that may use the API, such as https://app.example.com. "*" lets
	// all web pages read, and is refused with Token or Config.Access. Default none.
	CORS []string `yaml:"cors"`
	// MaxWait bounds the wait= of a request. Default 30s.
	MaxWait Duration `yaml:"max_wait"`
	// MaxWaiters bounds the requests that wait for a token at once. Default 10000.
	MaxWaiters int `yaml:"max_waiters"`
	// WaitFor is what a read by id with a token waits for: sink, or mirror, which composes the document if the sink is
	// behind or unavailable. Default mirror.
	WaitFor string `yaml:"wait_for"`
	// MaxComposing bounds the requests that compose documents from the mirror at once. Default 0: half of the
	// processors, and at least 1.
	MaxComposing int `yaml:"max_composing"`
	// ReadTimeout limits how long a sink may take for one answer, after the wait. Default 10s.
	ReadTimeout Duration `yaml:"read_timeout"`
	// MaxLive bounds the open live queries and tickets of all callers. Default 10000.
	MaxLive int `yaml:"max_live"`
	// LiveMemory bounds the ids, first results and unsent changes of all live queries. Default 256MiB.
	LiveMemory Size `yaml:"live_memory"`
}

// Projectors has the settings that all projectors share, and those that differ for single ones.
type Projectors struct {
	// MaxAttempts for a document that the sink refuses, before OnPermanent applies. Default 3.
	MaxAttempts int `yaml:"max_attempts"`
	// BackoffFirst limits the first pause between attempts. The limit doubles with each further attempt. A pause is a
	// random part of its limit. Default 50ms.
	BackoffFirst Duration `yaml:"backoff_first"`
	// BackoffMax bounds the pause between attempts while a sink is away, and between probes of a dead one. Default 30s.
	BackoffMax Duration `yaml:"backoff_max"`
	// OnPermanent is what happens to a document that the sink has refused MaxAttempts times, or that cannot be
	// composed. park makes it a dead letter, stop stops the projector. Default park.
	OnPermanent string `yaml:"on_permanent"`
	// OnFatal is what a projector does after an error that only a person can resolve, such as a missing right to write.
	// stop ends it until a rebuild or a restart. retry makes it try again after pauses of up to BackoffMax. Default
	// stop.
	OnFatal string `yaml:"on_fatal"`
	// KeepGenerations is how many older generations of a view stay in each sink after a promotion, to go back to.
	// Default 1; 0 none.
	KeepGenerations *int `yaml:"keep_generations"`
	// VerifySample is how many documents of a new generation are read back from the sink and compared with what the
	// view's definition yields, before readers see it. Their number is compared, too. Default 1000; 0 compares nothing.
	VerifySample *int `yaml:"verify_sample"`
	// RebuildRate is how many documents per second a new generation is filled with at most, in each sink. Default 0: as
	// many as possible without delaying the live generations.
	RebuildRate int `yaml:"rebuild_rate"`
	// Memory limits the memory that all projectors together use for documents that are being written, and for batches
	// of the journal that they have read from disk. Each sink has the same share of it. Default 64MiB, at least 8MiB.
	Memory Size `yaml:"memory"`
	// Overrides has other settings for single projectors, by the names of the view and the sink, as in "orders.search".
	// Default none.
	Overrides map[string]Policy `yaml:"overrides"`
}

// DeadLetters configures the alert about documents and events that sinks refuse.
type DeadLetters struct {
	// Alert is a webhook that is called when there are too many dead letters, or too old ones. Default none.
	Alert *Alert `yaml:"alert"`
}

// Alert is a webhook for dead letters.
type Alert struct {
	// URL that is posted to: http:// or https://. Required.
	URL Secret `yaml:"url"`
	// Secret is the key of the signature. Required.
	Secret Secret `yaml:"secret"`
	// Depth is how many dead letters of a projector trigger the alert. Default 1, or none with Age.
	Depth int `yaml:"depth"`
	// Age is how old a projector's oldest dead letter may become before the alert is triggered. Default none.
	Age Duration `yaml:"age"`
	// CAFile is a PEM file with the authority that signed the receiver's certificate. Default the system's.
	CAFile string `yaml:"ca_file,omitempty"`
}

// Snapshot bounds the first load of a table.
type Snapshot struct {
	// Workers that copy key ranges at once. Default 4.
	Workers int `yaml:"workers"`
	// Rate is how many rows all workers together copy per second. Default 0: as many as they can.
	Rate int `yaml:"rate"`
	// Session is how long one snapshot is held on the source before it is renewed. Default 5m.
	Session Duration `yaml:"session"`
	// RangeRows is about how many rows one range has. Default 1000000.
	RangeRows int `yaml:"range_rows"`
}

// Log configures the daemon's log.
type Log struct {
	// Level is debug, info, warn or error. Default info.
	Level string `yaml:"level"`
	// Format is text or json. Default text.
	Format string `yaml:"format"`
}

// SetDefaults fills what the file left out.
func (c *Config) SetDefaults() {
	c.Processes.setDefaults()
	c.Telemetry.setDefaults()
	c.setEmbedderDefaults()
	or(&c.Source.Slot, "lanternist")
	or(&c.Source.Publication, "lanternist")
	or(&c.Source.Create, new(true))
	or(&c.Source.BatchBytes, 1<<20)
	or(&c.Source.SchemaChange, "follow")
	or(&c.Source.OnGap, "recover")
	or(&c.Source.SchemaCheck, Duration(5*time.Second))
	c.Journal.setDefaults()
	if c.Archive != nil {
		or(&c.Archive.FileSize, 64<<20)
		or(&c.Archive.Every, Duration(time.Hour))
		or(&c.Archive.Checkpoints.Every, Duration(24*time.Hour))
		or(&c.Archive.Checkpoints.Keep, new(7))
	}
	or(&c.Mirror.Dir, "data/mirror")
	or(&c.Mirror.Cache, 64<<20)
	or(&c.Mirror.IndexColumns, new(true))
	or(&c.Control.Dir, "data/control")
	if c.Elasticsearch != nil {
		or(&c.Elasticsearch.BulkBytes, 5<<20)
		or(&c.Elasticsearch.BulkTimeout, Duration(time.Minute))
	}
	if c.Redis != nil {
		or(&c.Redis.Prefix, new("lanternist:"))
		or(&c.Redis.Timeout, Duration(5*time.Second))
	}
	if c.Postgres != nil {
		or(&c.Postgres.Schema, "lanternist_views")
		or(&c.Postgres.Connections, 16)
		or(&c.Postgres.Timeout, Duration(30*time.Second))
	}
	or(&c.HTTP.Listen, "127.0.0.1:8080")
	if c.Cluster != nil {
		c.Cluster.setDefaults(c.HTTP)
	}
	if c.Access != nil {
		c.Access.setDefaults()
	}
	or(&c.HTTP.MaxWait, Duration(30*time.Second))
	or(&c.HTTP.MaxWaiters, 10000)
	or(&c.HTTP.MaxLive, 10000)
	or(&c.HTTP.LiveMemory, 256<<20)
	or(&c.HTTP.WaitFor, "mirror")
	or(&c.HTTP.ReadTimeout, Duration(10*time.Second))
	or(&c.Projectors.MaxAttempts, 3)
	if c.Projectors.BackoffFirst == 0 {
		c.Projectors.BackoffFirst, c.redelivery = Duration(50*time.Millisecond), Duration(10*time.Second)
	}
	or(&c.Projectors.BackoffMax, Duration(30*time.Second))
	or(&c.Projectors.OnPermanent, Park)
	or(&c.Projectors.OnFatal, Stop)
	or(&c.Projectors.Memory, 64<<20)
	or(&c.Projectors.KeepGenerations, new(1))
	or(&c.Projectors.VerifySample, new(1000))
	if c.Privacy != nil {
		or(&c.Privacy.Keys.Dir, "data/keys")
	}
	if a := c.DeadLetters.Alert; a != nil && a.Age == 0 {
		or(&a.Depth, 1)
	}
	or(&c.Snapshot.Workers, 4)
	or(&c.Snapshot.Session, Duration(5*time.Minute))
	or(&c.Snapshot.RangeRows, 1_000_000)
	or(&c.Views.AutoRebuild, new(true))
	or(&c.Events.Store.Connections, 8)
	or(&c.Events.Contracts.Compatibility, "backward")
	if c.Events.Audit != nil {
		or(&c.Events.Audit.Index, "lanternist-events")
		or(&c.Events.Audit.Period, Month)
	}
	or(&c.Log.Level, "info")
	or(&c.Log.Format, "text")
}

// or sets a value that the file left out.
func or[T comparable](v *T, otherwise T) {
	if *v == *new(T) {
		*v = otherwise
	}
}
