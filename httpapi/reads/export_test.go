package reads

import (
	"log/slog"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/projectors/asof"
)

// The tests of this package send their requests to a whole httpapi.Server, with its gate. They cannot import httpapi,
// so server_test.go sets NewServer.
var NewServer func(route.Config, ServerParts, *slog.Logger) (*Service, WholeServer, error)

// ServerParts are the members of httpapi.Parts that the tests set.
type ServerParts struct {
	Parts
	Views      []*View
	Metrics    *prometheus.Registry
	Translator *envelopes.Translator
	EventStore *eventstore.Store
	AsOf       *asof.Service
}

// WholeServer is an *httpapi.Server.
type WholeServer interface {
	Handler() http.Handler
	Status() wire.Status
	Drain()
}

// server is an httpapi.Server and its Service.
type server struct {
	*Service
	WholeServer
}

func newServer(cfg route.Config, parts ServerParts, log *slog.Logger) (*server, error) {
	service, whole, err := NewServer(cfg, parts, log)
	return &server{service, whole}, err
}
