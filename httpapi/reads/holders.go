package reads

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
)

// Holders reaches the other nodes of a cluster, and the views that they run.
type Holders interface {
	// Holder returns the name of the other node that runs a view. It returns "" if this node runs it, or none does.
	Holder(view string) string
	// View returns a view that is read from its sinks, or nil.
	View(name string) *View
	// AskHolders sends a GET to each other node that runs views. These answer only for themselves.
	AskHolders(ctx context.Context, path string) []Answer
	// Get answers a GET as if a client had sent it.
	Get(ctx context.Context, target string) Answer
}

// Answer is the answer of a node to another node.
type Answer struct {
	Node   string
	Views  []string // that the node runs
	Status int
	Header http.Header
	Body   []byte
	Err    error // set if the node has not answered
}

// Position is how far a generation of a view is.
type Position struct {
	Generation int
	Offset     event.Offset
	LSN        pglogrepl.LSN
	// Time is when the documents were known to reflect everything that the source had sent.
	Time time.Time
	// Current is like Time, for access.max_staleness. It is zero unless the holder has confirmed it since its start.
	Current time.Time
	// Withholds reports that the generation may have documents of a tenant whose schema is gone.
	Withholds bool
}

// Positions returns the position of each projector of a view, by its name.
func (s *Service) Positions() map[string]Position {
	all := map[string]Position{}
	for _, v := range s.views.All() {
		for _, p := range v.Projectors() {
			status := p.Status()
			progress, _ := p.Watermark()
			pos := s.wait.position(p, readScope{}, progress)
			tenants, known := tenantsOf(p)
			all[status.Projector] = Position{
				Generation: status.Generation, Offset: pos.offset, LSN: pos.lsn, Time: pos.at,
				Current: readScope{}.currentAt(p, s.views.mirror, s.views.clock.currentAt(pos.lsn)), Withholds: !known || len(tenants.gone) > 0,
			}
		}
	}
	return all
}

// AskHolders calls use with the answer of each other node that runs views. It returns the views of nodes that have not
// answered, each with the reason. Without a cluster it does nothing.
func AskHolders[T any](ctx context.Context, node Holders, path string, use func(views []string, body *T)) (missing []string) {
	if node == nil {
		return nil
	}
	for _, answer := range node.AskHolders(ctx, path) {
		var body T
		err := answer.Err
		if err == nil {
			err = json.Unmarshal(answer.Body, &body)
		}
		if err == nil {
			use(answer.Views, &body)
			continue
		}
		for _, view := range answer.Views {
			missing = append(missing, fmt.Sprintf("view %s runs on node %s, which does not report its state: %v", view, answer.Node, err))
		}
	}
	return missing
}

// Incomplete returns the problem of a list that lacks the entries of a node, or nil. missing is from AskHolders.
func Incomplete(missing []string) error {
	if len(missing) == 0 {
		return nil
	}
	return route.NewProblem(route.CodeUnavailable, "%s", strings.Join(missing, "; ")).RetryAfter(time.Second)
}

// Holder returns the other node that runs a view, or "".
func (s *Views) Holder(view string) string {
	if s.node == nil || view == "" {
		return ""
	}
	return s.node.Holder(view)
}

// getProjected reads the document for the answer to an append. In a cluster, the view may run on another node.
func (s *documentRoutes) getProjected(ctx context.Context, in *getInput) (*getOutput, error) {
	if s.views.node == nil || s.views.Own(in.View) != nil {
		return s.getDocument(ctx, in)
	}
	query := url.Values{"after": {in.After}, "wait": {in.Wait}, "wait_for": {in.WaitFor}}
	answer := s.views.node.Get(ctx, "/v1/views/"+url.PathEscape(in.View)+"/"+url.PathEscape(in.ID)+"?"+query.Encode())
	if answer.Err != nil {
		return nil, answer.Err
	}
	if answer.Status != http.StatusOK {
		refused := route.NewProblem(route.GeneralCode(answer.Status), "")
		if err := json.Unmarshal(answer.Body, refused); err != nil {
			return nil, fmt.Errorf("answer %d of the view's holder: %w", answer.Status, err)
		}
		return nil, refused
	}
	return &getOutput{Version: answer.Header.Get("Lanternist-Version"), ReadFrom: answer.Header.Get("Lanternist-Read-From"), Body: answer.Body}, nil
}

// Projection is a document, and the headers of the read that has returned it.
type Projection struct {
	Version, ReadFrom string
	Body              json.RawMessage
}

// Projected reads the document for the answer to an append, as a read by id does.
func (s *Service) Projected(ctx context.Context, view, id, waitFor string, f Freshness) (Projection, error) {
	out, err := s.documents.getProjected(ctx, &getInput{View: view, ID: id, WaitFor: waitFor, Freshness: f})
	if err != nil {
		return Projection{}, err
	}
	return Projection{Version: out.Version, ReadFrom: out.ReadFrom, Body: out.Body}, nil
}
