package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/projectors/verify"
)

// compareWithQuery runs the user's query on a connection of this command, and compares its rows with the documents that
// the daemon returns.
func (c *verifyCmd) compareWithQuery(ctx context.Context, bar *output.Progress) (*verifyAnswer, error) {
	if c.Sample > 0 || c.Seed > 0 || c.Repair || c.Against != string(verify.AgainstMirror) {
		return nil, badInput(errors.New("--query cannot be combined with --sample, --seed, --repair or --against"))
	}
	query, err := verify.ReadQuery(c.Query)
	if err != nil {
		return nil, err
	}
	cfg, err := c.load() // the other comparisons need only its section http
	if err != nil {
		return nil, err
	}
	query.Source = capture.SourceConfig(cfg)
	query.Source.ApplicationName = "lanternist verify"
	_, client, err := c.connect()
	if err != nil {
		return nil, err
	}
	stored, err := client.Stored(ctx, c.View)
	if err != nil {
		return nil, err
	}
	answer := &verifyAnswer{View: c.View, State: "done", Started: time.Now().UTC()}
	answer.Result, err = verify.RunQuery(ctx, stored, query, c.Rate, func(p verify.Progress) {
		answer.Progress = p
		bar.Set(p.Done, p.Total)
	})
	answer.Finished = time.Now().UTC()
	return answer, err
}

// printColumns prints the names that only the view or only the query has.
func printColumns(w io.Writer, r *verify.Result) {
	if len(r.FieldsWithoutColumn) > 0 {
		fmt.Fprint(w, output.Escapef("the query has no column for these fields: %s\n", strings.Join(r.FieldsWithoutColumn, ", ")))
	}
	if len(r.ColumnsWithoutField) > 0 {
		fmt.Fprint(w, output.Escapef("the view has no field for these columns: %s\n", strings.Join(r.ColumnsWithoutField, ", ")))
	}
}
