package demo

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/examples/storefront"
)

const (
	tokenLifetime = 5 * time.Minute
	maxBodyBytes  = 4 << 10
)

// backend answers the requests of the page that do not go to the daemon.
type backend struct {
	pool     *pgxpool.Pool
	api      string       // URL of the daemon
	port     string       // of the backend
	secret   string       // shared with the daemon
	lifetime atomic.Int64 // of new tokens, as a time.Duration
	placing  sync.Mutex   // keeps the number of orders within maxOrders
}

// refusal is an error that the request has caused.
type refusal struct {
	status int
	detail string
}

// Error implements error.
func (r *refusal) Error() string { return r.detail }

func (b *backend) handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{file...}", func(w http.ResponseWriter, r *http.Request) {
		http.ServeFileFS(w, r, storefront.Files, "web/"+cmp.Or(r.PathValue("file"), "index.html"))
	})
	mux.Handle("GET /settings", answer(b.settings))
	mux.Handle("POST /customers/{customer}/token", b.asCustomer(b.token))
	mux.Handle("POST /customers/{customer}/orders", b.asCustomer(b.place))
	mux.Handle("POST /customers/{customer}/orders/{order}/advance", b.asCustomer(b.advance))
	mux.Handle("POST /customers/{customer}/orders/{order}/hand-over", b.asCustomer(b.handOver))
	sameOrigin := http.NewCrossOriginProtection().Handler(http.MaxBytesHandler(mux, maxBodyBytes))
	policy := "default-src 'none'; script-src 'self'; style-src 'self'; img-src data:; connect-src 'self' " + b.api +
		"; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// Another site can point its own name at loopback. The browser would then treat it as the same origin.
		if r.Host != "127.0.0.1:"+b.port && r.Host != "localhost:"+b.port {
			http.Error(w, "open this page as http://127.0.0.1:"+b.port+"/", http.StatusMisdirectedRequest)
			return
		}
		w.Header().Set("Content-Security-Policy", policy)
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Cache-Control", "no-store")
		sameOrigin.ServeHTTP(w, r)
	})
}

// answer sends the result of handle as JSON, or 204 for nil. An error becomes an object with the member detail.
func answer(handle func(*http.Request) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		status := http.StatusOK
		body, err := handle(r)
		if err != nil {
			status, body = http.StatusInternalServerError, map[string]string{"detail": err.Error()}
		}
		if refused, ok := errors.AsType[*refusal](err); ok {
			status = refused.status
		}
		if body == nil {
			w.WriteHeader(http.StatusNoContent)
			return
		}
		text, err := json.Marshal(body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		w.Write(text)
	}
}

// asCustomer passes the customer of the path to handle. A real application takes the customer from its session.
func (b *backend) asCustomer(handle func(r *http.Request, customer int) (any, error)) http.HandlerFunc {
	return answer(func(r *http.Request) (any, error) {
		id, err := pathID(r, "customer")
		if err != nil {
			return nil, err
		}
		err = b.pool.QueryRow(r.Context(), "SELECT FROM customers WHERE id = $1", id).Scan()
		if errors.Is(err, pgx.ErrNoRows) {
			return nil, &refusal{http.StatusNotFound, fmt.Sprintf("customer %d does not exist", id)}
		} else if err != nil {
			return nil, fmt.Errorf("find customer %d: %w", id, err)
		}
		return handle(r, id)
	})
}

func pathID(r *http.Request, name string) (int, error) {
	id, err := strconv.ParseInt(r.PathValue(name), 10, 32)
	if err != nil {
		return 0, &refusal{http.StatusNotFound, fmt.Sprintf("%s %.40q does not exist", name, r.PathValue(name))}
	}
	return int(id), nil
}

// settings returns the daemon's URL and the customers.
func (b *backend) settings(r *http.Request) (any, error) {
	var customers json.RawMessage
	if err := b.pool.QueryRow(r.Context(), "SELECT json_agg(c ORDER BY id) FROM customers c").Scan(&customers); err != nil {
		return nil, fmt.Errorf("list the customers: %w", err)
	}
	return map[string]any{"api": b.api, "customers": customers}, nil
}

// token signs a JWT for the issuer in examples/storefront/lanternist.yaml.
func (b *backend) token(_ *http.Request, customer int) (any, error) {
	lifetime := time.Duration(b.lifetime.Load())
	signed, err := jwt.NewWithClaims(jwt.SigningMethodHS256, jwt.MapClaims{
		"iss":         "https://storefront.example",
		"aud":         "lanternist",
		"sub":         fmt.Sprint("customer-", customer),
		"exp":         time.Now().Add(lifetime).Unix(),
		"customer_id": customer,
	}).SignedString([]byte(b.secret))
	if err != nil {
		return nil, fmt.Errorf("sign a token: %w", err)
	}
	return map[string]any{"token": signed, "expires_in": lifetime.Seconds()}, nil
}
