package preview

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// Limits bounds the work of one preview.
type Limits struct {
	Rows  int           // that are kept in memory
	Bytes int           // of these rows
	Scan  int           // rows that the server is expected to examine for one statement
	Time  time.Duration // for which the snapshot and its locks are held
}

// DefaultLimits are those of the command.
var DefaultLimits = Limits{Rows: 1_000_000, Bytes: 256 << 20, Scan: 10_000_000, Time: 30 * time.Second}

// Request selects documents.
type Request struct {
	Source cdc.Config
	// Compile returns the view for the tables of the snapshot.
	Compile func(tables []*row.Schema) (*views.View, error)
	ID      string // "" selects the first documents
	Count   int    // how many of those
	Limits  Limits
}

// The reasons of a Document, beside those of views.MissingError.
const (
	expressionFailed = "expression_failed"
	tooLarge         = "too_large"
)

// Document is a document, or the reason why an id has none.
type Document struct {
	ID      string          `json:"id"`
	Body    json.RawMessage `json:"document"`
	Reason  string          `json:"reason,omitempty"`
	Message string          `json:"message,omitempty"`
}

// Result has the documents of a Request.
type Result struct {
	View      string     `json:"view"`
	Documents []Document `json:"documents"`
	// Skipped counts the rows or groups that a list has passed over, because a where excludes them.
	Skipped      int       `json:"skipped"`
	FirstSkipped *Document `json:"first_skipped,omitempty"`
}

// Run composes the documents of a request. After an error, the result has the documents that were complete.
func Run(ctx context.Context, req Request) (Result, error) {
	result := Result{Documents: []Document{}}
	limited, cancel := context.WithTimeout(ctx, req.Limits.Time)
	defer cancel()
	err := result.fill(limited, req)
	if err != nil && ctx.Err() == nil && limited.Err() != nil {
		err = fmt.Errorf("%w; a preview may take %v: look for a locked table or a join without an index, or request fewer documents", err, req.Limits.Time)
	}
	return result, err
}

func (r *Result) fill(ctx context.Context, req Request) error {
	s, err := openSnapshot(ctx, req.Source, req.Limits.Time)
	if err != nil {
		return diag.BadInput(fmt.Errorf("open the source: %w", err))
	}
	defer s.close(ctx)
	tables, err := cdc.LoadConfigured(ctx, s.conn, req.Source)
	if err != nil {
		return diag.BadInput(fmt.Errorf("read source.tables: %w", err))
	}
	v, err := req.Compile(tables)
	if err != nil {
		return err
	}
	r.View = v.Name()
	rows := &finder{snapshot: s, tables: tablesOf(v), limits: req.Limits}
	if err := s.checkRights(ctx, rows.tables); err != nil {
		return err
	}
	c := composer{v, v.Direct(ctx, func(ix mirror.Index, values []byte, visit func([]byte, mirror.Record) error) error {
		return rows.find(ctx, ix, values, visit)
	})}
	if req.ID == "" {
		return r.list(ctx, c, rows, req)
	}
	doc, err := c.byID(req.ID)
	if err == nil {
		r.Documents = append(r.Documents, doc)
	}
	return err
}

// list adds the first documents, including those that fail.
func (r *Result) list(ctx context.Context, c composer, rows *finder, req Request) error {
	for _, root := range c.view.RootIndexes() {
		err := rows.distinct(ctx, root.Index, func(values []byte) (more bool, err error) {
			doc, err := c.byKey(slices.Concat(root.Prefix, values))
			if err != nil {
				return false, err
			}
			if doc.Reason != views.Excluded && doc.Reason != views.EmptyGroup {
				r.Documents = append(r.Documents, doc)
			} else if r.Skipped++; r.FirstSkipped == nil {
				r.FirstSkipped = &doc
			}
			return len(r.Documents) < req.Count, rows.charge(0, len(doc.Body))
		})
		if err != nil || len(r.Documents) == req.Count {
			return err
		}
	}
	return nil
}

// composer turns the errors that concern one document into its reason.
type composer struct {
	view   *views.View
	direct *views.Direct
}

func (c composer) byID(id string) (doc Document, err error) {
	if key, invalid := c.view.Key(c.view.StoredID(id)); invalid != nil {
		doc = Document{ID: id, Reason: views.InvalidID, Message: invalid.Error()}
	} else {
		doc, err = c.byKey(key)
	}
	if doc.Reason == views.InvalidID {
		doc.Message += "; an id has the form " + c.view.IDForm()
	}
	return doc, err
}

func (c composer) byKey(key []byte) (Document, error) {
	body, err := c.direct.Compose(key)
	doc := Document{ID: c.view.ID(key)}
	switch missing, isMissing := errors.AsType[*views.MissingError](err); {
	case isMissing:
		doc.Reason = missing.Reason
	case errors.Is(err, views.ErrEvaluate):
		doc.Reason = expressionFailed
	case errors.Is(err, views.ErrTooLarge):
		doc.Reason = tooLarge
	default:
		doc.Body = bytes.Clone(body)
		return doc, err
	}
	doc.Message = err.Error()
	return doc, nil
}
