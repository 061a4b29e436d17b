package clienttest

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/test/jwttest"
)

// startBackend starts the application's backend, and returns its URL. The package comment lists its routes.
func (d *deployment) startBackend(t *testing.T) string {
	t.Helper()
	mux := http.NewServeMux()
	for path, handle := range map[string]func(*http.Request) (string, error){
		"/write":  d.write,
		"/login":  func(r *http.Request) (string, error) { return d.login(t, r) },
		"/revoke": d.revoke,
	} {
		mux.HandleFunc("POST "+path, func(w http.ResponseWriter, r *http.Request) {
			text, err := handle(r)
			if err != nil {
				http.Error(w, err.Error(), http.StatusInternalServerError)
				return
			}
			fmt.Fprint(w, text)
		})
	}
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server.URL
}

func (d *deployment) write(r *http.Request) (string, error) {
	ctx, kind := r.Context(), r.URL.Query().Get("token")
	if kind != "position" && kind != "xid" && kind != "aborted" {
		return "", fmt.Errorf("token is %q, want position, xid or aborted", kind)
	}
	sql, err := io.ReadAll(r.Body)
	if err != nil {
		return "", err
	}
	conn, err := pgx.Connect(ctx, d.db.URL())
	if err != nil {
		return "", err
	}
	defer conn.Close(ctx)
	if _, err := conn.Exec(ctx, "BEGIN; SELECT pg_current_xact_id(); "+string(sql)); err != nil {
		return "", err
	}
	xid, err := client.Token(ctx, conn)
	if err != nil {
		return "", err
	}
	end := "COMMIT"
	if kind == "aborted" {
		end = "ROLLBACK"
	}
	if _, err := conn.Exec(ctx, end); err != nil || kind != "position" {
		return xid, err
	}
	return client.Token(ctx, conn)
}

func (d *deployment) login(t *testing.T, r *http.Request) (string, error) {
	customer, err := strconv.Atoi(r.URL.Query().Get("customer"))
	if err != nil {
		return "", err
	}
	seconds, err := strconv.Atoi(cmp.Or(r.URL.Query().Get("seconds"), "3600"))
	if err != nil {
		return "", err
	}
	return d.jwt(t, customer, time.Duration(seconds)*time.Second), nil
}

// jwt returns a JWT of a customer.
func (d *deployment) jwt(t *testing.T, customer int, lifetime time.Duration) string {
	return jwttest.Signed(t, d.secret, "https://shop.example", map[string]any{
		"sub": fmt.Sprint("user-", customer), "customer_id": customer, "exp": time.Now().Add(lifetime).Unix(),
	})
}

// revoke adds a customer to the list in the rule's when. It returns before the daemon has applied the change.
func (d *deployment) revoke(r *http.Request) (string, error) {
	customer, err := strconv.Atoi(r.URL.Query().Get("customer"))
	if err != nil {
		return "", err
	}
	file := filepath.Join(d.dir, "views", "orders.yaml")
	view, err := os.ReadFile(file)
	if err != nil {
		return "", err
	}
	view = bytes.Replace(view, []byte(" in ["), fmt.Appendf(nil, " in [%d, ", customer), 1)
	if err := os.WriteFile(file, view, 0o600); err != nil {
		return "", err
	}
	return "", d.daemon.Signal(syscall.SIGHUP)
}
