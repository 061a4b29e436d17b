package config

// Events configures which events there are, and what their consumers get. Each part has its own file: events_….go.
type Events struct {
	// Store is where the API appends events. Default: nowhere.
	Store EventStore `yaml:"store"`
	// Contracts are the declared event types.
	Contracts Contracts `yaml:"contracts"`
	// Consumers has, by name, the consumers that state which events they get, and how. Default none.
	Consumers map[string]Consumer `yaml:"consumers"`
	// Outbox are tables whose inserted rows are events. Default: only lanternist.outbox, which lanternist migrations
	// makes.
	Outbox Outboxes `yaml:"outbox"`
	// Audit keeps all events in Elasticsearch. Default: nothing does.
	Audit *Audit `yaml:"audit"`
	// Rules are files, or patterns, that declare which events follow from changes. Default none.
	Rules []string `yaml:"rules"`
	// Folds are files, or patterns, that declare tables made of the streams of the event store. Default none.
	Folds []string `yaml:"folds"`
	// Processes are files, or patterns, that define process managers and sagas. Default none.
	Processes []string `yaml:"processes,omitempty"`
}
