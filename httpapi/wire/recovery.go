package wire

import "time"

// The states of a Recovery.
const (
	RecoveryRunning    = "running"
	RecoveryDone       = "done"
	RecoverySuperseded = "superseded"
)

// Recovery describes an accepted gap of the source, and what the daemon has found after it.
type Recovery struct {
	Number      int              `json:"number" doc:"1 for the first recovery of the deployment."`
	State       string           `json:"state" enum:"running,done,superseded" doc:"A recovery is superseded if another one begins before its end."`
	Reasons     []string         `json:"reasons" doc:"Codes, such as slot-missing."`
	What        []string         `json:"what" doc:"The same as sentences."`
	From        string           `json:"from" doc:"The position after which changes are missing."`
	To          string           `json:"to" doc:"The position from which the source is read again."`
	Began       time.Time        `json:"began" doc:"When the gap was accepted."`
	Ended       time.Time        `json:"ended,omitzero" doc:"When all tables were read. Views may need longer."`
	Compared    bool             `json:"compared" doc:"All tables are compared with the mirror. Otherwise some or all are loaded, and their differences are unknown."`
	TablesDone  int              `json:"tables_done"`
	TablesTotal int              `json:"tables_total"`
	Differences int64            `json:"differences" doc:"The changes that comparisons have found so far."`
	Repeated    int64            `json:"repeated" doc:"The rows that were sent again, because their table could not be compared."`
	Tables      []RecoveredTable `json:"tables" doc:"The tables with changes, by name. After 100 tables, (others) stands for the rest."`
}

// RecoveredTable is what a recovery has found in one table.
type RecoveredTable struct {
	Table    string `json:"table"`
	Changes  int64  `json:"changes"`
	Repeated bool   `json:"repeated" doc:"The changes are all rows of the table, and not its differences."`
}
