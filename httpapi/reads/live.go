package reads

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/live"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// liveRoutes answers live queries, and issues their tickets.
type liveRoutes struct {
	cfg     *route.Config
	journal *journal.Journal
	log     *slog.Logger
	mirror  *mirror.Mirror
	views   *Views
	wait    *waiter
	hubs    *live.Hubs
	places  *livePlaces
	limiter *access.Limiter // of the streams that tickets open
	metrics *liveMetrics

	// Shared connections use these.
	port          http.Handler    // answers their queries as it answers clients
	carried       *livePlaces     // counts their queries, also those that wait
	sharedLimiter *access.Limiter // paces the opening of their queries

	detached sync.WaitGroup // the goroutines of streams whose handlers have returned
}

func newLiveRoutes(s *Service) *liveRoutes {
	hubs := live.New(live.Config{Memory: s.cfg.LiveMemory, Subscriptions: 2 * s.cfg.MaxLive}) // a ticket's streams may overlap
	context.AfterFunc(s.parts.Ending, hubs.Close)
	return &liveRoutes{
		cfg: s.cfg, journal: s.parts.Journal, log: s.log, mirror: s.parts.Mirror, views: s.views, wait: s.wait,
		hubs: hubs, places: newLivePlaces(s.cfg.MaxLive), limiter: s.parts.Limiter, metrics: newLiveMetrics(),
		carried: newLivePlaces(s.cfg.MaxLive + sharedWaiting), sharedLimiter: access.NewLimiter(),
	}
}

type liveDocumentInput struct {
	View string `path:"view" doc:"Name of the view."`
	ID   string `path:"id" doc:"Id of the document. It need not exist yet."`
	Last string `header:"Last-Event-ID" doc:"The id of the last event current. The stream then omits the documents that have not changed since. A request for a ticket ignores it."`
	Freshness
	request *liveRequest
}

// Resolve keeps the credential, which a stream checks again.
func (in *liveDocumentInput) Resolve(ctx huma.Context) []error {
	in.request = newLiveRequest(ctx, in.View, in.ID, in.Freshness)
	return nil
}

type liveListInput struct {
	View   string `path:"view" doc:"Name of the view."`
	Filter string `query:"filter" format:"filter" doc:"Conditions as in a search, without now and nested lists. Not together with a lookup." example:"status:paid total>=100"`
	// A lookup may have fields with the next two names, so liveQuery checks their values.
	Sort  string `query:"sort" minLength:"1" doc:"Fields as in a search, separated by commas, - before one for descending order." example:"-placed_at,id"`
	Limit string `query:"limit" minLength:"1" doc:"A number from 1 to 1000. The result has only the first documents in the order of sort, however many match." example:"50"`
	Last  string `header:"Last-Event-ID" doc:"The id of the last event current. The stream then omits the documents that have not changed since. A request for a ticket ignores it."`
	Freshness
	request *liveRequest
}

// Resolve keeps the whole query, because the names of the parameters depend on the view.
func (in *liveListInput) Resolve(ctx huma.Context) []error {
	in.request = newLiveRequest(ctx, in.View, "", in.Freshness)
	return nil
}

// newLiveRequest copies the strings, so that a ticket does not retain the memory of the whole request.
func newLiveRequest(ctx huma.Context, view, id string, f Freshness) *liveRequest {
	r, _ := humago.Unwrap(ctx)
	query := r.URL.Query()
	query.Del("after")
	query.Del("wait")
	return &liveRequest{
		view: strings.Clone(view), id: strings.Clone(id), query: query.Encode(), credential: strings.Clone(route.CredentialOf(r)),
		fresh: Freshness{After: strings.Clone(f.After), Wait: strings.Clone(f.Wait)},
	}
}

type subscriptionInput struct {
	View   string `path:"view" doc:"Name of the view."`
	Ticket string `query:"ticket" required:"true" minLength:"1" doc:"As in the url that a POST to the live query has returned."`
	Last   string `header:"Last-Event-ID" doc:"The id of the last event current. EventSource sends it automatically."`

	head bool // the method is HEAD
}

// Resolve implements huma.Resolver.
func (in *subscriptionInput) Resolve(ctx huma.Context) []error {
	in.head = ctx.Method() == http.MethodHead
	return nil
}

type ticketOutput struct {
	CacheControl string `header:"Cache-Control" hidden:"true"`
	Body         ticketBody
}

type ticketBody struct {
	URL     string    `json:"url" doc:"A GET of this path opens the live query without a credential. It begins with http.prefix."`
	Expires time.Time `json:"expires" doc:"When the ticket and its stream end: with the credential, and at most after 15 minutes."`
}

const (
	liveEventsDoc = `Events: start {"ids"} lists the result, put {"id", "version", "document"} and remove {"id"} change it, and current {"position"} ends a batch. ` +
		"Apply changes only at current. The event problem has a problem document, and ends the stream."
	liveListDoc = "Select documents by the fields of a lookup, or by filter. With neither, a view with a search section gives all visible documents. " +
		`A result has at most 1,000 documents. With sort, start has the ids in order, and the event order {"ids"} lists them again when they change.`
	ticketDoc = "Returns a URL for EventSource, which cannot send a credential. The parameters are those of the GET."
)

func (s *liveRoutes) register(api huma.API) {
	follow := func(id, path, summary string) huma.Operation {
		op := route.Get(id, path, "live", summary, 401, 409, 410, 503, 504)
		op.Responses, op.Middlewares = route.SSEResponses(liveEventsDoc), huma.Middlewares{keepPrivate}
		return op
	}
	ticket := func(id, path, summary string) huma.Operation {
		op := route.Get(id, path, "live", summary, 410, 503)
		op.Method, op.Description = http.MethodPost, ticketDoc
		return op
	}
	huma.Register(api, follow("follow-document", "/v1/live/{view}/{id}", "Follow a document as server-sent events"),
		func(ctx context.Context, in *liveDocumentInput) (*huma.StreamResponse, error) {
			return s.follow(ctx, in.request, in.Last)
		})
	huma.Register(api, ticket("create-document-ticket", "/v1/live/{view}/{id}", "Get a ticket that follows a document"),
		func(ctx context.Context, in *liveDocumentInput) (*ticketOutput, error) {
			return s.issueTicket(ctx, in.request)
		})

	list := follow("follow-documents", "/v1/live/{view}", "Follow the documents of a lookup or a filter as server-sent events")
	list.Description, list.Parameters = liveListDoc, []*huma.Param{lookupParameter(false)}
	huma.Register(api, list, func(ctx context.Context, in *liveListInput) (*huma.StreamResponse, error) {
		return s.follow(ctx, in.request, in.Last)
	})
	list = ticket("create-documents-ticket", "/v1/live/{view}", "Get a ticket that follows the documents of a lookup or a filter")
	list.Parameters = []*huma.Param{lookupParameter(false)}
	huma.Register(api, list, func(ctx context.Context, in *liveListInput) (*ticketOutput, error) {
		return s.issueTicket(ctx, in.request)
	})

	huma.Register(api, follow("follow-ticket", route.SubscriptionsPath+"{view}", "Follow the live query of a ticket as server-sent events"), s.followTicket)
	s.registerShared(api)
}

// follow opens a live query for the principal of ctx.
func (s *liveRoutes) follow(ctx context.Context, request *liveRequest, lastEvent string) (*huma.StreamResponse, error) {
	began := time.Now()
	if err := s.awaitClaims(ctx, request.fresh); err != nil {
		return nil, err
	}
	st := &liveStream{routes: s, request: request}
	p, reader, err := st.authorize(ctx)
	if err != nil {
		return nil, err
	}
	leave, refusal := s.places.enter(p)
	if refusal != nil {
		return nil, refusal
	}
	st.leave, reader.began = leave, began
	return st.open(ctx, reader, lastEvent)
}

// followTicket opens the live query of a ticket on behalf of the caller that requested the ticket.
func (s *liveRoutes) followTicket(ctx context.Context, in *subscriptionInput) (*huma.StreamResponse, error) {
	t := s.places.find(in.Ticket)
	if t == nil || t.request.view != in.View {
		return nil, s.cfg.Unauthenticated(errTicket)
	}
	st := &liveStream{routes: s, request: t.request, ticketExpires: t.expires}
	p, reader, err := st.authorize(ctx)
	if err != nil {
		return nil, err
	}
	if refusal := route.AdmitLive(s.limiter, p, route.CostSearch); refusal != nil {
		return nil, refusal
	}
	if in.head { // it must not end the ticket's stream
		return &huma.StreamResponse{Body: func(out huma.Context) {
			route.NewSSEWriter(out, s.cfg)
			out.SetStatus(http.StatusOK)
		}}, nil
	}
	if st.replaced, st.leave = s.places.use(t); st.replaced == nil {
		return nil, s.cfg.Unauthenticated(errTicket)
	}
	answer, err := st.open(ctx, reader, in.Last)
	if p, ok := errors.AsType[*route.Problem](err); ok && slices.Contains(lastingStatuses, p.Status) {
		return s.problemStream(nil, p), nil
	}
	return answer, err
}

// lastingStatuses are the errors of a first result that a new ticket would not fix. They are sent as events, because
// EventSource does not show the status of an HTTP error, and a page would request tickets forever.
var lastingStatuses = []int{http.StatusConflict, http.StatusGone, http.StatusUnprocessableEntity}

// problemStream returns a stream that has some events, and then ends with a problem.
func (s *liveRoutes) problemStream(events []byte, p *route.Problem) *huma.StreamResponse {
	return &huma.StreamResponse{Body: func(out huma.Context) {
		w := route.NewSSEWriter(out, s.cfg)
		w.Buf = append(appendRetry(w.Buf, time.Second, retrySpread), events...)
		if err := w.SendProblem(p); err != nil {
			s.log.Debug("problem of a live query not sent", "error", err)
		}
	}}
}

// errTicket refuses a live query, and asks the client for a new ticket.
var errTicket = &access.Refusal{Reason: "the ticket is not known or has expired; request a new one"}

// issueTicket runs the checks of a live query that need no sink, and returns its ticket.
func (s *liveRoutes) issueTicket(ctx context.Context, request *liveRequest) (*ticketOutput, error) {
	return readViewAfter(ctx, s.views, request.view, request.fresh, 0, func(r *viewReader) (*ticketOutput, error) {
		if _, err := s.check(ctx, r, request); err != nil {
			return nil, err
		}
		text, expires, refusal := s.places.issue(access.FromContext(ctx), request)
		if refusal != nil {
			return nil, refusal
		}
		target := s.cfg.Prefix + route.SubscriptionsPath + url.PathEscape(request.view) + "?ticket=" + text
		return &ticketOutput{CacheControl: "no-store", Body: ticketBody{URL: target, Expires: expires.UTC().Truncate(time.Second)}}, nil
	})
}

// check returns the query of a request. Its error is a Problem.
func (s *liveRoutes) check(ctx context.Context, r *viewReader, request *liveRequest) (*liveQuery, error) {
	q, err := newLiveQuery(r, request)
	if err != nil {
		return nil, sinkProblem(ctx, s.log, r.view, r.projector(), err)
	}
	if _, err := s.cfg.ReadWait(request.fresh.Wait); err != nil {
		return nil, err
	}
	if request.fresh.After != "" {
		_, err = s.cfg.ReadToken(request.fresh.After)
	}
	return q, err
}
