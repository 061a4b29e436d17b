package relaytest

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/delivery/relay"
)

// ReportsVariable names the folder into which each run of the suite writes its report. The table in docs/events/targets.md is made
// from them.
const ReportsVariable = "LANTERNIST_RELAYS_DIR"

// Report is the result of a run of the suite.
type Report struct {
	Target       string // as the settings name it
	Server       string
	Capabilities relay.Capabilities
	Tests        map[string]Outcome
}

// Outcome is the result of a test.
type Outcome string

// The outcomes.
const (
	Passed  Outcome = "passed"
	Failed  Outcome = "failed"
	Skipped Outcome = "skipped" // the target does not promise it
)

// write writes the report, if there is a folder for it and the target is in the table.
func (r *Report) write(t *testing.T) {
	dir := os.Getenv(ReportsVariable)
	if dir == "" || r.Target == "" {
		return
	}
	text, err := json.MarshalIndent(r, "", "  ")
	must(t, err)
	must(t, os.MkdirAll(dir, 0o755))
	must(t, os.WriteFile(filepath.Join(dir, r.Target+"-"+strings.ReplaceAll(t.Name(), "/", "-")+".json"), text, 0o600))
}
