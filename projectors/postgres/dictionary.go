package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/typed"
	"github.com/lanternist/lanternist/views/words"
)

// The dictionary of a generation is a table with the number of documents that have each term and each spelling. Scores
// and corrections use it. Writes do not change it, because all would wait for the rows of frequent words. It is filled
// again from time to time instead, so it never decides whether a document matches.

// Entries of a dictionary that describe it. No lexeme has both letters and a space.
const (
	entryDocuments = " documents" // that were counted
	entryLength    = " length"    // the sum of their _length
	entryWrites    = " writes"    // the sum of _writers.writes before they were counted
	entryFilled    = " filled"    // when, in seconds since 1970
	entryTook      = " took"      // how long that took, in milliseconds
)

// sampleDocuments is about how many documents are counted for a view without a text section, which corrects no words.
const sampleDocuments = 50_000

func (c *Client) dictionary(r *record) string { return c.table(sideTable(r.table, dictionarySuffix)) }

// lookUp appends prefixSum to a prefix to form its key. The value is the sum of all entries with that prefix.
const prefixSum = " begins"

// lookUp returns the numbers that the dictionary has for some entries and prefixes.
func (c *Client) lookUp(ctx context.Context, r *record, entries []string, prefixes ...string) (frequencies, error) {
	entries = slices.DeleteFunc(slices.Clone(entries), func(entry string) bool { return !isStorable(entry) })
	// Subqueries hide the lists from the planner, which then keeps one plan for all calls.
	rows, _ := c.pool.Query(ctx, fmt.Sprintf(`SELECT word, documents FROM %s WHERE word = ANY ((SELECT $1::text[])::text[])
UNION ALL SELECT p || $3, (SELECT coalesce(sum(documents), 0)::bigint FROM %[1]s WHERE word >= p AND word < p || $4) FROM unnest((SELECT $2::text[])) AS p`,
		c.dictionary(r)), entries, prefixes, prefixSum, "\U0010FFFF") // ForEachRow returns the error
	counts := frequencies{}
	var word string
	var n int64
	_, err := pgx.ForEachRow(rows, []any{&word, &n}, func() error {
		counts[word] = n
		return nil
	})
	return counts, err
}

// fillDictionary replaces the entries of a dictionary. Searches read the old ones meanwhile. The lock makes sure that no
// older count replaces a newer one. The term is compared last, so that a take-over does not wait for the count.
func (s *Store) fillDictionary(ctx context.Context, r *record) error {
	c := s.client
	if g := c.writing(r.identity); g != nil {
		g.changed.Store(0)
	}
	return c.pool.transact(ctx, func(tx *pgx.Conn) error {
		if _, err := tx.Exec(ctx, `LOCK `+c.dictionary(r)+` IN EXCLUSIVE MODE; DELETE FROM `+c.dictionary(r)); err != nil {
			return err
		}
		counted, err := c.countedDocuments(ctx, tx, r)
		if err != nil {
			return err
		}
		if _, err := tx.Exec(ctx, c.countWords(r, counted)); err != nil {
			return err
		}
		return s.holdTerm(ctx, tx, s.term.Load())
	})
}

// countedDocuments returns the FROM item of the documents that a dictionary describes.
func (c *Client) countedDocuments(ctx context.Context, tx *pgx.Conn, r *record) (string, error) {
	from := c.table(r.table) + " AS t"
	if r.Text != nil {
		return from, nil
	}
	var rows float64
	err := tx.QueryRow(ctx, `SELECT reltuples FROM pg_class WHERE oid = $1::text::regclass`, c.table(r.table)).Scan(&rows)
	if rows > sampleDocuments {
		from += " TABLESAMPLE SYSTEM (" + strconv.FormatFloat(100*sampleDocuments/rows, 'f', -1, 64) + ") REPEATABLE (0)"
	}
	return from, err
}

// countWords returns the statements that fill an empty dictionary. They leave out the terms of a single document, which
// is the count of a missing term, and the spellings that correct no typo.
func (c *Client) countWords(r *record, counted string) string {
	counts, kept := "true", "count(*) > 1"
	if r.Text != nil {
		counts = "NOT starts_with(w.word, " + literal(words.WeightMark) + ")"
		kept = fmt.Sprintf("CASE WHEN starts_with(w.word, %s) THEN octet_length(w.word) >= %d AND w.word !~ '[0-9]' ELSE count(*) > 1 END",
			literal(words.SpellingMark), len(words.SpellingMark)+typed.TypoLettersMin-1)
	}
	return fmt.Sprintf(`SET LOCAL work_mem = '32MB';
INSERT INTO %[1]s SELECT '%[5]s', coalesce(sum(writes), 0) FROM %[6]s WHERE identity = %[7]s;
INSERT INTO %[1]s SELECT w.word, count(*) FROM (SELECT unnest(tsvector_to_array(t._words)) COLLATE "C" FROM %[2]s) AS w (word)
  WHERE %[3]s GROUP BY w.word HAVING %[4]s
UNION ALL SELECT unnest(ARRAY['%[8]s', '%[9]s']), unnest(ARRAY[count(t._length), coalesce(sum(t._length), 0)]) FROM %[2]s;
INSERT INTO %[1]s VALUES ('%[10]s', extract(epoch FROM clock_timestamp())), ('%[11]s', 1000 * extract(epoch FROM clock_timestamp() - now()))`,
		c.dictionary(r), counted, counts, kept, entryWrites, c.table(writersTable), literal(r.identity), entryDocuments, entryLength, entryFilled, entryTook)
}

// dictionaryAge describes a dictionary whose documents have changed.
type dictionaryAge struct {
	since, took        time.Duration // of the last filling
	documents, changed int64
}

// due reports whether the dictionary is to be filled again. After a change of a tenth of the documents, that may take a
// twentieth of the time. After a smaller one it may take a thousandth, but is done at least daily.
func (a dictionaryAge) due() bool {
	return a.changed*10 >= a.documents && a.since >= 20*a.took || a.since >= min(1000*a.took, 24*time.Hour)
}

// keepDictionary fills the dictionary of the live generation again if that is due. It does no I/O while this process
// knows that no document has changed.
func (s *Store) keepDictionary(ctx context.Context, owned func(live sink.Info) error) error {
	bounded, cancel := s.client.bounded(ctx)
	defer cancel()
	r, err := s.liveRecord(bounded)
	if errors.Is(err, query.ErrUnavailable) {
		return nil // Prepare fills the first dictionary
	}
	if err != nil {
		return err
	}
	g := s.client.writing(r.identity)
	if !r.Searched || g == nil || owned(r.Info) != nil || !g.uncounted.Swap(false) {
		return nil // the runner reports a generation of another deployment
	}
	age, outdated, err := s.client.ageOfDictionary(bounded, r)
	if age.changed = g.changed.Load(); err == nil && outdated && age.due() {
		outdated, err = false, s.fillDictionary(ctx, r)
	}
	if err != nil || outdated {
		g.uncounted.Store(true)
	}
	if err != nil {
		s.live.CompareAndSwap(r, nil)
	}
	return err
}

// ageOfDictionary also reports whether documents were written after the dictionary was filled.
func (c *Client) ageOfDictionary(ctx context.Context, r *record) (age dictionaryAge, outdated bool, err error) {
	about, err := c.lookUp(ctx, r, []string{entryDocuments, entryWrites, entryFilled, entryTook})
	if err != nil {
		return age, false, err
	}
	var writes, now int64
	err = c.pool.QueryRow(ctx, `SELECT coalesce(sum(writes), 0)::bigint, extract(epoch FROM now())::bigint FROM `+c.table(writersTable)+
		` WHERE identity = $1`, r.identity).Scan(&writes, &now)
	age = dictionaryAge{
		since: time.Duration(now-about[entryFilled]) * time.Second, took: time.Duration(about[entryTook]) * time.Millisecond,
		documents: about[entryDocuments],
	}
	return age, writes != about[entryWrites], err
}

// FillDictionaries counts the words of all generations of the view again, so that their dictionaries have no word that
// the documents have lost. It returns the number of dictionaries.
func (s *Store) FillDictionaries(ctx context.Context) (n int, err error) {
	s = s.client.Store(named(s.view)) // without a term, because any node may ask for this
	records, err := s.records(ctx, s.client.pool)
	for _, r := range records {
		if !r.Searched {
			continue
		}
		if failed := s.fillDictionary(ctx, r); !isMissing(failed) { // else it was retired meanwhile
			n, err = n+1, errors.Join(err, failed)
		}
	}
	if err != nil {
		return n, fmt.Errorf("fill dictionaries of %s: %w", s.view, classify(err))
	}
	return n, nil
}
