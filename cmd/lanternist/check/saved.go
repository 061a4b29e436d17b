package check

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/yamlfile"
)

const (
	savedFormat   = 2 // format 1 is read in the same way
	savedBytesMax = 256 << 20
	saveAgain     = "run `lanternist check --schema-only --save FILE`, and then migrate the same database"
)

// savedSchema is the file that Save writes.
type savedSchema struct {
	Format   int             `json:"lanternist_schema_format"`
	Database database        `json:"database"`
	Withheld json.RawMessage `json:"withheld_columns"` // the state of a cdc.ColumnMemory
	daemon.Baseline
}

// Save is like Schema, and stores tables and views for Predict. Once the file is written, all problems are warnings.
// Otherwise they would also fail the pull request that corrects them.
func Save(ctx context.Context, file, to string) *Report {
	c := newSchemaCheck(file)
	tables := c.checkTables(ctx, follow.Memory{})
	if !c.valid || len(tables) == 0 {
		return c.Report
	}
	if err := c.save(ctx, to, tables); err != nil {
		c.add(problemsOf("--save", err))
		return c.Report
	}
	for i := range c.Problems {
		c.Problems[i].Warning = true
	}
	c.Saved = to
	return c.Report
}

func (c *schemaCheck) save(ctx context.Context, to string, tables []*row.Schema) error {
	if info, err := os.Stat(to); err == nil && info.Size() > 0 {
		if _, err := readSaved(to); err != nil {
			return fmt.Errorf("%w; it is not replaced, so remove it or choose another name", err)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	conn, err := cdc.Connect(ctx, c.source)
	if err != nil {
		return err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	s := savedSchema{Format: savedFormat}
	if s.Database, err = readDatabase(ctx, conn); err != nil {
		return err
	}
	if s.Baseline, err = daemon.NewBaseline(c.cfg, tables); err != nil {
		return err
	}
	if err := c.source.Columns.SaveWith(ctx, func(_ context.Context, state []byte) error { s.Withheld = state; return nil }); err != nil {
		return err
	}
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return os.WriteFile(to, append(text, '\n'), 0o644)
}

func readSaved(file string) (*savedSchema, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, savedBytesMax+1))
	if err != nil {
		return nil, err
	}
	if len(text) > savedBytesMax {
		return nil, fmt.Errorf("%s is larger than %d MiB", file, savedBytesMax>>20)
	}
	s := &savedSchema{}
	err = json.Unmarshal(yamlfile.DecodeText(text), s)
	switch newer := jsonrecord.Check(s.Format, savedFormat); {
	case newer != nil:
		return nil, fmt.Errorf("read %s: %w", file, newer)
	case err == nil && s.Format < 1:
		err = errors.New("it has no format number")
	case err == nil:
		err = s.Validate()
	}
	if err != nil {
		return nil, fmt.Errorf("%s is damaged, or was not written by --save: %w", file, err)
	}
	return s, nil
}
