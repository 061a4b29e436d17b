package query

import (
	"errors"
	"fmt"
	"strings"

	"github.com/lanternist/lanternist/views/embedding"
	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/typed"
	"github.com/lanternist/lanternist/views/words"
)

// A search for typed text takes several requests, which the API sends; see package searchbox. Each has the whole query,
// so that the first reports all its problems.

// ListSize is how many documents the steps typed.AnyWord and Query.Nearest return at most. Their hits have only ID,
// Score and NoVector, and are ordered by score and then by id.
const ListSize = 100

// Ranked is an entry of Query.List.
type Ranked struct {
	ID    string
	Score float64 // not negative
}

// Nearest asks for the documents with the most similar vectors. The score of a hit is the cosine similarity.
// Result.Exact reports that all vectors were compared. With Query.List, only those of its documents are.
type Nearest struct {
	Vector []float32
	// Embedding is the hash of the settings by which Vector was computed.
	Embedding string
	// ExactMax is the number of vectors up to which the engine compares all, and uses no index. At most ExactVectorsMax.
	ExactMax int64
}

// ExactVectorsMax is how many vectors every engine can compare.
const ExactVectorsMax = 10_000

// HasManyCopies reports whether half of the nearest documents repeat a score. Equal vectors then fill the candidates of
// an index, and its search ends before it reaches nearer ones.
func HasManyCopies(nearest []Hit) bool {
	distinct := map[float64]bool{}
	for _, hit := range nearest {
		distinct[*hit.Score] = true
	}
	return 2*len(distinct) <= len(nearest)
}

// Vectors describes the vectors of the live generation.
type Vectors struct {
	Settings *embedding.Settings
	Text     *words.Settings // of the same generation
	Pending  int64           // visible documents that wait for their vector, whatever the filters are
}

// Words returns what a query searches for in a generation with a text section, and where. The match.Query is nil if the
// query has no text.
func (q *Query) Words(settings *words.Settings) (*match.Query, match.Scope, error) {
	return q.words(match.ParseSyntax(q.Text), settings)
}

// words is Words for a caller that has parsed Text.
func (q *Query) words(text *match.Syntax, settings *words.Settings) (*match.Query, match.Scope, error) {
	scope := q.scope(settings).Within(q.In)
	switch {
	case q.Typed == nil && strings.TrimSpace(q.Text) == "":
		return nil, scope, nil
	case len(scope.Fields) == 0:
		return nil, scope, errors.New("the view has no text to search in")
	case q.Typed == nil:
		return match.FromSyntax(text, settings.Analyzer()), scope, nil
	}
	words, err := q.Typed.Query(settings.Analyzer())
	return words, scope, err
}

// scope returns the fields that the reader may search.
func (q *Query) scope(settings *words.Settings) match.Scope {
	r := q.Restriction
	if r == nil {
		return match.NewScope(settings, nil, false)
	}
	return match.NewScope(settings, r.Visible, r.SharedStatistics)
}

// Score returns the score of Words, which must not be nil.
func (p *Plan) Score() *match.Score { return p.Words.Score(p.Scope, p.Query.Typed != nil) }

// Step returns the step of Typed, or typed.AllWords for any other query.
func (q *Query) Step() typed.Step {
	if q.Typed == nil {
		return typed.AllWords
	}
	return q.Typed.Step
}

// planWords reads the text of a query, and returns its problems.
func (p *Plan) planWords() (problems []string) {
	q, c := &p.Query, p.Fields
	p.Text, problems = c.planText(q.Text)
	if problems = append(problems, p.inProblems()...); len(problems) > 0 {
		return problems
	}
	switch {
	case q.Typed != nil && strings.TrimSpace(q.Text) != "":
		return []string{"q and text exclude each other: use text for what a person typed, and q for operators"}
	case q.Typed != nil && c.Text == nil:
		return []string{"text needs a text section in the view: add one and wait until the view is built, or use q"}
	case c.Text == nil:
		return nil
	}
	var err error
	if p.Words, p.Scope, err = q.words(p.Text, c.Text); err != nil {
		problems = append(problems, err.Error())
	}
	if q.Meaning {
		problems = append(problems, p.meaningProblems()...)
	}
	return problems
}

func (p *Plan) meaningProblems() []string {
	if p.Fields.Embedding == nil {
		return []string{"meaning needs an embedding section in the view: add one and wait until the view is built, or leave meaning out"}
	}
	for _, path := range p.Fields.Embedding.Template().Paths() {
		if r := p.Query.Restriction; r != nil && !r.Visible(path) {
			return []string{"meaning is not available to this caller, because the vectors are made from fields that it cannot see"}
		}
	}
	return nil
}

// checkEmbedding returns ErrOtherEmbedding unless the query's vector can be compared with those of the generation.
func (c *Catalog) checkEmbedding(nearest *Nearest) error {
	if nearest != nil && (c.Embedding == nil || c.Embedding.Hash() != nearest.Embedding) {
		return fmt.Errorf("search by meaning: %w", ErrOtherEmbedding)
	}
	return nil
}

// Fingerprint returns a text that differs between queries with other hits, or with another order of them. Cursors have
// its hash, so it must stay the same between releases.
func (q *Query) Fingerprint() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%q\n", strings.TrimSpace(q.Text))
	for _, f := range q.Filters {
		fmt.Fprintf(&b, "%q %d %t %q\n", f.Field, f.Op, f.Not, f.Values)
		if f.IsGroup() {
			fmt.Fprintf(&b, "%q\n", f.Alternatives)
		}
	}
	for _, s := range q.Sort {
		fmt.Fprintf(&b, "%q %t\n", s.Field, s.Descending)
	}
	if r := q.Restriction; r != nil {
		fmt.Fprintf(&b, "restricted %q\n", r.Key)
		if r.SharedStatistics {
			b.WriteString("shared\n")
		}
	}
	if q.Typed != nil {
		fmt.Fprintf(&b, "text %q %t\n", q.Typed.Text, q.Typed.Prefix)
	}
	if q.Zone != "" {
		fmt.Fprintf(&b, "zone %q\n", q.Zone)
	}
	if len(q.In) > 0 {
		fmt.Fprintf(&b, "in %q\n", q.In)
	}
	if path := q.boostPath(); path != "" {
		fmt.Fprintf(&b, "boost %q\n", path)
	}
	if n := q.Near; n != nil {
		fmt.Fprintf(&b, "near search.Near{Field:%q, Lat:%#v, Lon:%#v, Within:%#v}\n", n.Field, n.Lat, n.Lon, n.Within)
	}
	return b.String()
}
