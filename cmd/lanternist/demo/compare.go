package demo

import (
	"context"
	"fmt"
	"io"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/internal/pgconnect"
	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/projectors"
)

// compareShop waits until every projector has applied all commits. Then it compares every document in every sink with
// one snapshot of the source. Nothing may write to the shop meanwhile.
func compareShop(ctx context.Context, url string, d deployment) (*Summary, error) {
	conn, err := pgconnect.Connect(ctx, secret.Fixed(url))
	if err != nil {
		return nil, fmt.Errorf("connect to the source: %w", err)
	}
	defer conn.Close(context.WithoutCancel(ctx))
	var text string
	if err := conn.QueryRow(ctx, "SELECT pg_current_wal_flush_lsn()::text").Scan(&text); err != nil {
		return nil, fmt.Errorf("ask the source for its position: %w", err)
	}
	lsn, err := pglogrepl.ParseLSN(text)
	if err != nil {
		return nil, fmt.Errorf("ask the source for its position: %w", err)
	}
	return d.finish(ctx, lsn, func(all []daemon.Documents) (result shop.Comparison, err error) {
		byView := map[string]map[string]shop.Documents{}
		for _, d := range all {
			if byView[d.View] == nil {
				byView[d.View] = map[string]shop.Documents{}
			}
			byView[d.View][sinks.Titles[d.Sink]] = d
		}
		err = pgx.BeginTxFunc(ctx, conn, pgx.TxOptions{IsoLevel: pgx.RepeatableRead, AccessMode: pgx.ReadOnly}, func(tx pgx.Tx) error {
			result, err = shop.Compare(ctx, tx, byView)
			return err
		})
		return result, err
	})
}

// Summary is the result of a demo with Once.
type Summary struct {
	Documents    int             `json:"documents_compared"`
	Views        int             `json:"views"`
	Sinks        int             `json:"sinks"`
	Events       uint64          `json:"events"`
	Transactions int64           `json:"transactions"`
	RolledBack   int64           `json:"rolled_back"`
	Written      uint64          `json:"documents_written"`
	Parked       int             `json:"dead_letters"`
	Comparison   shop.Comparison `json:"comparison"`
}

// Equal reports whether all documents match the source and there are no dead letters.
func (s *Summary) Equal() bool { return s.Comparison.Equal() && s.Parked == 0 }

func newSummary(result shop.Comparison, events uint64, all []projectors.Status) *Summary {
	s := &Summary{Documents: result.Compared, Views: len(shop.Views()), Events: events, Comparison: result}
	used := map[string]bool{}
	for _, status := range all {
		s.Written += status.Documents
		s.Parked += status.Parked
		used[status.Sink] = true
	}
	s.Sinks = len(used)
	return s
}

// Print prints the summary for a person.
func (s *Summary) Print(w io.Writer) {
	fmt.Fprintf(w, "transactions  %s committed, %s rolled back\n", output.Thousands(s.Transactions), output.Thousands(s.RolledBack))
	fmt.Fprintf(w, "events        %s in the journal\n", output.Thousands(s.Events))
	fmt.Fprintf(w, "written       %s documents\n", output.Thousands(s.Written))
	fmt.Fprintf(w, "compared      %s documents of %d views in %s\n", output.Thousands(s.Documents), s.Views, output.Count(s.Sinks, "sink", "sinks"))
	fmt.Fprintf(w, "different %d, missing %d, extra %d, dead letters %d\n",
		s.Comparison.Different, s.Comparison.Missing, s.Comparison.Extra, s.Parked)
	for _, d := range s.Comparison.Differences {
		fmt.Fprintln(w, "  "+d.String())
	}
}
