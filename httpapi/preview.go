package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/yamlfile"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// Limits of previews.
const (
	maxPreviews      = 4 // at once
	previewTimeout   = 10 * time.Second
	previewDocuments = 5               // if the request has neither ids nor a limit
	previewRootRows  = 2000            // tried in search of documents that pass the view's where
	previewCheckTime = 2 * time.Second // after which no further row is checked
	previewFailures  = 5               // that a check lists
	previewIndexRows = 200_000         // that are scanned for joins without an index
	previewBytes     = 1 << 20         // of one document
)

type previewInput struct {
	Body previewRequest
}

type previewRequest struct {
	YAML    string   `json:"yaml" doc:"The definition of one view."`
	IDs     []string `json:"ids,omitempty" maxItems:"20" doc:"The documents to compose. Default: the first ones."`
	Limit   int      `json:"limit,omitempty" minimum:"0" maximum:"20" doc:"How many documents to compose without ids. Default 5."`
	Check   bool     `json:"check,omitempty" doc:"Also compose the first 2,000 rows, for up to 2s, and count those that fail."`
	Plan    bool     `json:"plan,omitempty" doc:"Also return what deploying the view would do."`
	Members bool     `json:"members,omitempty" doc:"Also return the parts of the definition, for an editor."`
}

type previewBody struct {
	View      string              `json:"view,omitempty"`
	Problems  []definitionProblem `json:"problems" doc:"The mistakes of the definition. If there is one, there are no documents."`
	Documents []previewDocument   `json:"documents"`
	Rows      int64               `json:"rows" doc:"Rows of the root table."`
	Personal  []string            `json:"personal,omitempty" doc:"The paths of the fields that may show personal data."`
	Notes     []string            `json:"notes,omitempty" doc:"Limits that the preview has reached."`
	Check     *previewCheck       `json:"check,omitempty" doc:"The result of check."`
	Plan      string              `json:"plan,omitempty" doc:"The plan for this view alone, as apply --dry-run prints it."`
	Members   []yamlfile.Member   `json:"members,omitempty" doc:"The definition without its comments. Absent if the text is not the YAML of one view."`
}

type previewCheck struct {
	Rows     int               `json:"rows" doc:"How many rows were composed."`
	Failed   int               `json:"failed" doc:"How many of them cannot be composed. They would become dead letters."`
	Failures []previewDocument `json:"failures" doc:"The first five of these."`
}

type previewDocument struct {
	ID       string          `json:"id"`
	Document json.RawMessage `json:"document,omitempty" doc:"Absent if there is no such row, or if the view excludes it."`
	Error    string          `json:"error,omitempty" doc:"Why it cannot be composed."`
}

type definitionProblem struct {
	Line int    `json:"line"`
	Text string `json:"text"`
}

func (p definitionProblem) String() string { return fmt.Sprintf("line %d: %s", p.Line, p.Text) }

func definitionProblems(err error) (list []definitionProblem) {
	problems, ok := errors.AsType[views.Problems](err)
	if !ok {
		return []definitionProblem{{Line: 1, Text: err.Error()}}
	}
	for _, p := range problems {
		list = append(list, definitionProblem{p.Line, p.Text})
	}
	return list
}

// preview answers 200 for a definition with mistakes, because finding them is one of its purposes.
func (s *designRoutes) preview(ctx context.Context, in *previewInput) (*response[previewBody], error) {
	if s.designer == nil {
		return nil, noDesigner()
	}
	select {
	case s.previews <- struct{}{}:
		defer func() { <-s.previews }()
	default:
		return nil, route.NewProblem(route.CodeOverloaded, "%d previews run already", maxPreviews).RetryAfter(time.Second)
	}
	body := previewBody{Problems: []definitionProblem{}, Documents: []previewDocument{}}
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	v, err := s.compile(ctx, in.Body.YAML)
	if stopped, ok := errors.AsType[*route.Problem](err); ok {
		return nil, stopped
	}
	if in.Body.Members {
		body.addMembers(in.Body.YAML)
	}
	if err != nil {
		body.Problems = definitionProblems(err)
		return &response[previewBody]{Body: body}, nil
	}
	body.View, body.Personal = v.Name(), v.FieldsOf(s.personal)
	err = reads.WithSnapshot(ctx, s.mirror, v, func(snapshot *mirror.Snapshot) error {
		if in.Body.Plan {
			if err := body.addPlan(s.designer, snapshot, v); err != nil {
				return err
			}
		}
		if column := s.secretOf(v); column != "" {
			body.Documents = []previewDocument{{Error: column + " looks like a secret, so only `lanternist preview` reads it"}}
			return nil
		}
		return body.compose(ctx, snapshot, v, &in.Body)
	})
	if err != nil {
		return nil, reads.MirrorProblem(s.log, err)
	}
	return &response[previewBody]{Body: body}, nil
}

// secretOf returns a stored secret column that a view reads, or "".
func (s *designRoutes) secretOf(v *views.View) (name string) {
	v.EachColumn(func(_ string, table *row.Schema, c *row.Column) {
		if s.isSecret(table, c) {
			name = table.QualifiedName() + "." + c.Name
		}
	})
	return name
}

// addPlan adds what deploying the view would do.
func (b *previewBody) addPlan(planner Designer, snapshot *mirror.Snapshot, v *views.View) (err error) {
	rows := map[uint32]int64{}
	for _, oid := range v.Tables() {
		if rows[oid], err = snapshot.Count(oid); err != nil {
			return err
		}
	}
	b.Plan = planner.Plan(v, rows).Text()
	return nil
}

// addMembers adds the parts of a definition, even if it has mistakes.
func (b *previewBody) addMembers(text string) {
	defs, _ := views.Parse("definition", []byte(text)) // Problems has the mistakes
	if len(defs) != 1 {
		return
	}
	var err error
	if b.Members, err = yamlfile.Members(defs[0].Text()); err != nil {
		b.Notes = append(b.Notes, "the definition can only be edited as text: "+err.Error())
	}
}

// compose adds the documents that a request asks for.
func (b *previewBody) compose(ctx context.Context, snapshot *mirror.Snapshot, v *views.View, in *previewRequest) (err error) {
	if b.Rows, err = v.Estimate(snapshot); err != nil {
		return err
	}
	preview := v.Preview(ctx, snapshot, previewIndexRows, previewBytes)
	ids, limit := in.IDs, len(in.IDs)
	if limit == 0 {
		limit = cmp.Or(in.Limit, previewDocuments)
		if ids, err = firstIDs(v, preview); err != nil {
			return err
		}
	}
	for i := 0; i < len(ids) && len(b.Documents) < limit; i++ {
		key, err := v.Key(ids[i])
		if err != nil {
			b.Documents = append(b.Documents, previewDocument{ID: ids[i], Error: err.Error()})
			continue
		}
		switch doc, err := preview.Compose(key); {
		case reads.IsDocumentError(err):
			b.Documents = append(b.Documents, previewDocument{ID: ids[i], Error: err.Error()})
		case err != nil:
			return err
		case doc.Body != nil || len(in.IDs) > 0:
			b.Documents = append(b.Documents, previewDocument{ID: ids[i], Document: slices.Clone(doc.Body)})
		}
	}
	if len(b.Documents) < limit && b.Rows > previewRootRows {
		b.Notes = append(b.Notes, fmt.Sprintf("only the first %d rows were tried; name the ids of others", previewRootRows))
	}
	if in.Check {
		if b.Check, err = checkRows(v, preview); err != nil {
			return err
		}
	}
	for _, table := range preview.Partial() {
		b.Notes = append(b.Notes, fmt.Sprintf("rows of %s may be missing: a preview reads %d rows for joins that have no index yet", table, previewIndexRows))
	}
	return nil
}

// checkRows composes the view's first documents, and counts those whose expressions fail. It ignores a
// document that is too large, because a deployed view allows larger ones than a preview.
func checkRows(v *views.View, preview *views.Preview) (*previewCheck, error) {
	check, began := &previewCheck{Failures: []previewDocument{}}, time.Now()
	return check, preview.Keys(func(key []byte, _ mirror.Record) error {
		switch err := preview.Check(key); {
		case errors.Is(err, views.ErrTooLarge):
		case reads.IsDocumentError(err):
			if check.Failed++; check.Failed <= previewFailures {
				check.Failures = append(check.Failures, previewDocument{ID: v.ID(key), Error: err.Error()})
			}
		case err != nil:
			return err
		}
		if check.Rows++; check.Rows == previewRootRows || time.Since(began) > previewCheckTime {
			return mirror.ErrStop
		}
		return nil
	})
}

// firstIDs returns the ids of the view's first documents.
func firstIDs(v *views.View, preview *views.Preview) (ids []string, err error) {
	err = preview.Keys(func(key []byte, _ mirror.Record) error {
		if ids = append(ids, v.ID(key)); len(ids) == previewRootRows {
			return mirror.ErrStop
		}
		return nil
	})
	return ids, err
}
