package wire

// TableSchema is a captured table and every version of its definition.
type TableSchema struct {
	Table    string          `json:"table"`
	OID      uint32          `json:"oid"`
	Version  int             `json:"version" doc:"The current version of its event types."`
	Columns  int             `json:"columns" doc:"The current number of columns."`
	Gone     bool            `json:"gone,omitempty" doc:"The table no longer exists in the source."`
	Problem  string          `json:"problem,omitempty" doc:"Why the table is not followed."`
	Paused   []string        `json:"paused,omitempty" doc:"Projectors that wait for an acknowledgement or for a corrected view."`
	Personal []string        `json:"personal,omitempty" doc:"The columns with personal data, by their names in all versions."`
	Versions []SchemaVersion `json:"versions" doc:"The oldest first."`

	CausesPause bool   `json:"causes_pause,omitempty" doc:"One of the paused projectors waits because of this table."`
	Ack         string `json:"ack,omitempty" doc:"What an acknowledgement does for the paused projectors: suffices, or helps. It is absent if none is advised."`
}

// SchemaVersion is one definition of a table.
type SchemaVersion struct {
	ID      uint32         `json:"id"`
	Version int            `json:"version"`
	Table   string         `json:"table" doc:"The table's name in this version."`
	Columns []SchemaColumn `json:"columns"`
	Key     []string       `json:"key"`
	Changes []string       `json:"changes,omitempty" doc:"The differences from the previous version."`
}

// SchemaColumn is a column of a definition.
type SchemaColumn struct {
	Name    string `json:"name"`
	Type    string `json:"type"`
	NotNull bool   `json:"not_null,omitempty"`
}
