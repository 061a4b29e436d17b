package demo

import (
	"cmp"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/test/devstack"
)

// start starts a backend without its daemon. Package browsertest tests both with the page.
func start(t *testing.T) (*PageServer, *devstack.Database) {
	t.Helper()
	db := devstack.Postgres(t)
	s, err := StartPage(t.Context(), PageOptions{Database: db.URL(), Dir: t.TempDir(), API: "127.0.0.1:8080"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s, db
}

// send sends a request such as "GET settings". The header is empty, or has the form "Name: value".
func send(t *testing.T, s *PageServer, line, header, form string) (int, string) {
	t.Helper()
	method, path, _ := strings.Cut(line, " ")
	request, err := http.NewRequest(method, s.URL+path, strings.NewReader(form))
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if name, value, ok := strings.Cut(header, ": "); ok {
		request.Header.Set(name, value)
	}
	request.Host = cmp.Or(request.Header.Get("Host"), request.Host)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(body)
}

func orders(t *testing.T, s *PageServer) (all string) {
	t.Helper()
	const query = "SELECT string_agg(concat_ws(' ', id, customer_id, status, item), '; ' ORDER BY id) FROM orders"
	if err := s.backend.pool.QueryRow(t.Context(), query).Scan(&all); err != nil {
		t.Fatal(err)
	}
	return all
}

func TestRefusedRequestsChangeNothing(t *testing.T) {
	s, _ := start(t)
	before := orders(t, s)
	const place = "POST customers/1/orders"
	for _, c := range []struct {
		line, header, form string
		status             int
	}{
		{place, "Sec-Fetch-Site: cross-site", "item=a", http.StatusForbidden},
		{place, "Sec-Fetch-Site: same-site", "item=a", http.StatusForbidden},
		{place, "Origin: https://other.example", "item=a", http.StatusForbidden},
		{place, "Host: other.example:" + s.backend.port, "item=a", http.StatusMisdirectedRequest},
		{"POST customers/1/token", "Origin: https://other.example", "", http.StatusForbidden},
		{"POST customers/1/orders/1/hand-over", "Origin: null", "", http.StatusForbidden},
		{"GET customers/1/orders/1/advance", "", "", http.StatusNotFound},
		{"GET lanternist.yaml", "", "", http.StatusNotFound},
		{"GET ..%2Flanternist.yaml", "", "", http.StatusBadRequest},
		{place, "", "", http.StatusUnprocessableEntity},
		{place, "", "item=+", http.StatusUnprocessableEntity},
		{place, "", "item=a%00", http.StatusUnprocessableEntity},
		{place, "", "item=%ff", http.StatusUnprocessableEntity},
		{place, "", "item=" + strings.Repeat("a", maxItemRunes+1), http.StatusUnprocessableEntity},
		{place, "", "item=%zz", http.StatusBadRequest},
		{place, "", "item=a&more=" + strings.Repeat("a", maxBodyBytes), http.StatusBadRequest},
		{"POST customers/3/token", "", "", http.StatusNotFound},
		{"POST customers/x/orders", "", "item=a", http.StatusNotFound},
		{"POST customers/1/orders/99999999999/advance", "", "", http.StatusNotFound},
		{"POST customers/1/orders/4/advance", "", "", http.StatusNotFound},
		{"POST customers/1/orders/4/hand-over", "", "", http.StatusNotFound},
	} {
		if status, body := send(t, s, c.line, c.header, c.form); status != c.status {
			t.Errorf("%s, %q, %.30q: %d %s; want %d", c.line, c.header, c.form, status, body, c.status)
		}
	}
	if after := orders(t, s); after != before {
		t.Errorf("the orders are %s, want %s", after, before)
	}
}

func TestWrites(t *testing.T) {
	s, db := start(t)
	item := strings.Repeat("é", maxItemRunes-3) + "';<"
	for _, path := range []string{"2/orders", "2/orders/5/advance", "2/orders/5/hand-over", "1/orders/5/advance", "2/orders/2/advance"} {
		if status, body := send(t, s, "POST customers/"+path, "Host: localhost:"+s.backend.port, "item="+url.QueryEscape(item)); status != http.StatusNoContent {
			t.Fatalf("%s: %d %s", path, status, body)
		}
	}
	if all := orders(t, s); !strings.HasSuffix(all, "; 5 1 shipped "+item) || !strings.Contains(all, "; 2 2 delivered ") {
		t.Errorf("the orders are %s", all)
	}
	db.Exec("INSERT INTO orders (customer_id, item) SELECT 1, 'Filler' FROM generate_series(7, 200)")
	for _, want := range []int{http.StatusNoContent, http.StatusConflict} {
		if status, body := send(t, s, "POST customers/2/orders", "", "item=a"); status != want {
			t.Errorf("at the limit: %d %s; want %d", status, body, want)
		}
	}
}

func TestTokensAreShortLivedAndSecretsRandom(t *testing.T) {
	s, _ := start(t)
	if _, err := config.Load(s.file); err != nil {
		t.Fatal(err)
	}
	_, body := send(t, s, "POST customers/2/token", "", "")
	var login struct{ Token string }
	if err := json.Unmarshal([]byte(body), &login); err != nil {
		t.Fatal(err)
	}
	verify := func(by *PageServer, after time.Duration) error {
		_, err := jwt.Parse(login.Token, func(*jwt.Token) (any, error) { return []byte(by.backend.secret), nil },
			jwt.WithSubject("customer-2"), jwt.WithTimeFunc(func() time.Time { return time.Now().Add(after) }))
		return err
	}
	if err := verify(s, 0); err != nil {
		t.Error(err)
	}
	if verify(s, tokenLifetime) == nil {
		t.Errorf("the token is valid after %s", tokenLifetime)
	}
	if other, _ := start(t); verify(other, 0) == nil {
		t.Error("two backends have the same secret")
	}
}
