package deadletter

import (
	"context"
	"fmt"
	"regexp"
	"strings"
)

// dataFree matches the beginning of a reason that has nothing of a document's values: statements of Lanternist and
// Elasticsearch about fields, types and sizes. Sinks repeat values in many forms, quoted or not, and a handler may say
// anything, so nothing else is kept. Letters store only the text, so add forms, but change none. A reason in an unknown
// form is cut; TestStoredReasonsAreWritten notices when one is reworded.
var dataFree = regexp.MustCompile(`^(?:` + strings.Join([]string{
	`at [0-9./A-F]+: `, // after the id of the document
	`expression failed: `,
	`(?:[^\s:'"]+\.ya?ml|stored definition):\d+: `,
	`(?:field|where of|merge of) [\w.]+: `,
	`where: `,
	`the document has no vector: embedder [\w-]+: (?:answered \d{3})?`,
	`document too large(?:: (?:its rows have |it is made of )?more than \d+ bytes(?: of rows)?)?`, // stored letters may have the older text
	`elasticsearch refused the document: `,
	`elasticsearch had no room for the document: `,
	`the document has \d+ bytes`,
	`the document id has \d+ bytes: Elasticsearch takes at most \d+`,
	`the document id is empty: Elasticsearch has no such id`,
	`the document is not on one line`,
	`, more than Elasticsearch takes (?:at once|in one request)`,
	`answered \d{3}: `,
	`[a-z_]+_exception: `,
	`\[\d+:\d+\] `, // line and column
	`failed to parse field \[[\w.]+\] of type \[\w+\]`,
	`object mapping for \[[\w.]+\] tried to parse field \[[\w.]+\] as object, but found a concrete value`,
}, "|") + `)*`)

// ReasonWithoutData returns the letter's reason up to where it may repeat values of a document. The document's
// id is kept, as in DocumentID.
func (l *Letter) ReasonWithoutData() string {
	rest := l.Reason
	for _, named := range []string{"compose " + l.DocumentID + " ", "view " + l.View + ", document " + l.DocumentID + ": "} {
		rest = strings.TrimPrefix(rest, named)
		rest = rest[len(dataFree.FindString(rest)):]
	}
	kept := l.Reason[:len(l.Reason)-len(rest)]
	if kept == l.Reason {
		return kept
	}
	return kept + "…"
}

// Repeating returns the ids of the letters that repeat data: they have a payload, or a reason that may repeat a value.
// It asks chosen about each letter first, which gets neither payload nor event.
func (s *Store) Repeating(ctx context.Context, chosen func(*Letter) bool) (ids []string, err error) {
	err = s.List(ctx, Filter{}, func(l Letter) error {
		if chosen(&l) && (l.Pieces.Payload > 0 || l.ReasonWithoutData() != l.Reason) {
			ids = append(ids, l.ID)
		}
		return nil
	})
	return ids, err
}

// Strip removes what letters repeat of data: payloads, and values in reasons. The letters stay, and can be
// redriven: a document is composed again, and streams keep the event itself. Strip returns how many letters it has
// changed. It may be called again.
//
// It leaves the letters for which chosen returns false. chosen gets neither payload nor event, and must not call the
// store.
func (s *Store) Strip(ctx context.Context, chosen func(*Letter) bool) (int, error) {
	ids, err := s.Repeating(ctx, chosen)
	if err != nil {
		return 0, fmt.Errorf("strip dead letters: %w", err)
	}
	stripped := 0
	for _, id := range ids {
		done, err := s.strip(ctx, id)
		if err != nil {
			return stripped, fmt.Errorf("strip dead letter %s: %w", id, err)
		}
		if done {
			stripped++
		}
	}
	s.changes.strip(chosen)
	return stripped, nil
}

// strip removes the personal data from one letter. It returns false if the letter was deleted in the meantime.
func (s *Store) strip(ctx context.Context, id string) (bool, error) {
	l, ok, err := s.head(ctx, id)
	if err != nil || !ok {
		return false, err
	}
	defer s.lock(digest(l.DocumentID))()
	if l, ok, err = s.head(ctx, id); err != nil || !ok {
		return false, err
	}
	old := l
	if l.Event, err = s.pieces(ctx, eventPrefix, &l, l.Pieces.Event); err != nil {
		return false, err
	}
	l.Reason, l.Pieces = l.ReasonWithoutData(), Pieces{}
	return true, s.rewrite(ctx, old, l)
}
