package erasure

import (
	"cmp"
	"context"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/privacy"
)

// Letters removes from dead letters what they repeat of documents. It does so for all that can have personal data,
// because a document does not show whether it is about the subject. The data is not needed to redrive a letter.
type Letters struct {
	Letters *deadletter.Store
	Control control.Store // that they are in
	// Chosen reports whether a letter may have personal data; see FromTables.
	Chosen func(*deadletter.Letter) bool
	// Unpurged is reported if Control cannot remove deleted data from its disks. Default: a text about NATS.
	Unpurged string
}

// Find implements Eraser.
func (l Letters) Find(ctx context.Context, _ privacy.Subject) (f Found, err error) {
	ids, err := l.Letters.Repeating(ctx, l.Chosen)
	f.Counts = []Count{{"payloads", int64(len(ids))}}
	return f, err
}

// Erase implements Eraser.
func (l Letters) Erase(ctx context.Context, _ privacy.Subject) (f Found, err error) {
	n, err := l.Letters.Strip(ctx, l.Chosen)
	if err != nil {
		return f, err
	}
	f.Counts = []Count{{"payloads", int64(n)}}
	purged, err := control.Purge(ctx, l.Control)
	if !purged {
		f.Left = []string{cmp.Or(l.Unpurged, "the NATS servers overwrite deleted data later")}
	}
	return f, err
}

// FromTables returns a function that reports whether a letter may repeat data of a personal table. All versions of a
// table count, because a letter can be older than a dropped column. So does every letter whose tables are not known.
func FromTables(tables privacy.Versions, personal func(*row.Schema) bool) func(*deadletter.Letter) bool {
	return func(l *deadletter.Letter) bool {
		return len(l.Tables) == 0 || slices.ContainsFunc(l.Tables, func(oid uint32) bool {
			versions := tables.Versions(oid)
			return len(versions) == 0 || slices.ContainsFunc(versions, personal)
		})
	}
}
