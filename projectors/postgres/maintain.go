package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/journal"
)

// Maintain protects the tables. It repairs the SQL view of the live generation, and keeps its home and its dictionary
// current, unless owned returns an error for the generation.
func (s *Store) Maintain(ctx context.Context, owned func(live sink.Info) error) error {
	repairErr := errors.Join(s.keepProtected(ctx), s.repairSQLView(ctx, owned), s.watchObjects(ctx))
	if err := s.recordHome(ctx, owned); err != nil {
		repairErr = errors.Join(repairErr, fmt.Errorf("record the home of %s: %w", s.view, classify(err)))
	}
	if err := s.keepDictionary(ctx, owned); err != nil {
		if code(err) != "" && !isMissing(err) { // the runner reports a server that is down, and a lost generation
			s.client.log.Warn("dictionary not filled; ranking and corrections use the old one", "view", s.view, "error", err)
		}
		return errors.Join(repairErr, fmt.Errorf("fill dictionary of %s: %w", s.view, classify(err)))
	}
	return repairErr
}

// repairSQLView creates a missing SQL view, replaces one that reads another generation, and gives columns their types
// once nothing depends on it. While nothing is wrong or changed, it only reads one row of the catalog.
func (s *Store) repairSQLView(ctx context.Context, owned func(live sink.Info) error) error {
	ctx, cancel := s.client.bounded(ctx)
	defer cancel()
	const find = `SELECT (SELECT xmin::text FROM pg_rewrite WHERE ev_class = to_regclass($1) AND rulename = '_RETURN')`
	var version *string // of the query; nil if there is no SQL view
	if err := s.client.pool.QueryRow(ctx, find, s.client.table(s.view)).Scan(&version); err != nil {
		return fmt.Errorf("find SQL view of %s: %w", s.view, classify(err))
	}
	seen, known := s.examined.Swap(version), s.warnings.Load()
	if s.ahead.Load() == nil && version != nil && seen != nil && *seen == *version && known != nil && len(*known) == 0 {
		return nil
	}
	repaired := false
	err := s.exclusively(ctx, promoteWait, []string{s.view}, func(tx *pgx.Conn) error {
		if err := s.lockSQLView(ctx, tx); err != nil {
			return err
		}
		if q := s.ahead.Load(); q.isActive() && q.blocked == nil {
			return nil // the SQL view shows the next generation
		} else if !q.isActive() {
			s.ahead.CompareAndSwap(q, nil)
		}
		records, err := s.records(ctx, tx)
		if err != nil {
			return err
		}
		live := slices.IndexFunc(records, func(r *record) bool { return r.Live && owned(r.Info) == nil })
		if repaired = live >= 0; !repaired {
			return nil
		}
		// The first promotion may have created it before this transaction got the lock.
		if err := tx.QueryRow(ctx, find, s.client.table(s.view)).Scan(&version); err != nil {
			return err
		}
		return s.showAndWarn(ctx, tx, records[live], true)
	})
	if err != nil {
		err = fmt.Errorf("repair SQL view of %s: %w", s.view, err)
		if sink.Class(err) == sink.Fatal && !errors.Is(err, journal.ErrFenced) {
			s.warn([]string{err.Error() + "; " + sink.Hint(err)})
		} else {
			s.distrust()
		}
		return err
	}
	if repaired && version == nil {
		s.client.log.Warn("SQL view was missing and is created again, without its grants", "view", s.view, "schema", s.client.cfg.Schema)
	}
	return nil
}

// Warnings returns what is wrong with the SQL view and the tables, as of the last call of Promote or Maintain. It also
// names what blocks Client.ShowAhead, a change of indexes, and missing indexes. It does no I/O.
func (s *Store) Warnings() (warnings []string) {
	for _, list := range []*[]string{s.harm.Load(), s.warnings.Load()} {
		if list != nil {
			warnings = append(warnings, *list...)
		}
	}
	if q := s.ahead.Load(); q.isActive() && q.blocked != nil {
		warnings = append(warnings, "the switch of `lanternist apply` is "+q.blocked.Error())
	}
	if text := s.indexing.Load(); text != nil {
		warnings = append(warnings, *text)
	}
	return append(warnings, s.hints()...)
}

// showAndWarn calls show and publishes its warnings. The caller has the lock of the SQL view, so that no older warnings
// replace them. If its transaction fails, it must call distrust.
func (s *Store) showAndWarn(ctx context.Context, tx *pgx.Conn, r *record, repair bool) error {
	warnings, err := s.show(ctx, tx, r, repair)
	if err != nil {
		return err
	}
	encoding, err := encodingWarnings(ctx, tx)
	if err != nil {
		return err
	}
	s.warn(slices.Concat(warnings, encoding))
	return nil
}

// warn replaces the warnings about the SQL view.
func (s *Store) warn(warnings []string) {
	s.publish(&s.warnings, warnings, "SQL view differs from the documents")
}

// publish replaces a list of warnings, and logs the new ones.
func (s *Store) publish(list *atomic.Pointer[[]string], warnings []string, message string) {
	before := list.Swap(&warnings)
	for _, warning := range warnings {
		if before == nil || !slices.Contains(*before, warning) {
			s.client.log.Warn(message, "view", s.view, "reason", warning)
		}
	}
}

// distrust makes the next Maintain examine the SQL view, as it does while there are warnings.
func (s *Store) distrust() {
	if known := s.warnings.Load(); known != nil && len(*known) == 0 {
		s.warnings.CompareAndSwap(known, nil)
	}
}
