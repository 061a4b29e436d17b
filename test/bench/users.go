package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"crypto/rsa"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/httpapi/access"
)

// Each user owns notesOfUser notes. Users and notes are numbered from 0, in the same order.
const (
	notesOfUser = 20
	notesTable  = "public.bench_notes"
	userIssuer  = "https://bench.example"
)

// notesOf returns a view of the notes. A document has about 1 KB.
func notesOf(name string) subject {
	return subject{
		Name: name, Tables: []string{notesTable}, Cache: "{lookups: [owner]}",
		View: "view: " + name + "\nfrom: " + notesTable + "\nfields: {id: , owner: , mark: , status: , margin: , title: , body: , created_at: }\n",
	}
}

// notesRule hides the field margin, so every document is both checked and projected.
const notesRule = "access: [{rule: owner, rows: {owner: user.id}, fields: [id, owner, mark, status, title, body, created_at]}]\n"

// endUsers has the signing key of an identity provider, and a JWT for each user.
type endUsers struct {
	key    *rsa.PrivateKey
	tokens []string
}

// fillUsers creates the notes, and signs the users' tokens.
func fillUsers(ctx context.Context, r *round) (err error) {
	if r.users != nil {
		return nil
	}
	u := &endUsers{tokens: make([]string, r.options.users)}
	if u.key, err = rsa.GenerateKey(rand.Reader, 2048); err != nil {
		return err
	}
	g, signing := errgroup.WithContext(ctx)
	g.SetLimit(runtime.NumCPU())
	for user := 0; user < len(u.tokens) && signing.Err() == nil; user++ {
		g.Go(func() (err error) {
			token := jwt.NewWithClaims(jwt.SigningMethodRS256, jwt.MapClaims{
				"iss": userIssuer, "aud": "bench", "sub": fmt.Sprint("user-", user), "exp": time.Now().Add(24 * time.Hour).Unix(),
			})
			token.Header["kid"] = "bench"
			u.tokens[user], err = token.SignedString(u.key)
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return fmt.Errorf("sign tokens: %w", err)
	}
	r.users = u
	return execAll(ctx, r.database.url,
		`CREATE TABLE bench_notes (id bigint PRIMARY KEY, owner text NOT NULL, mark bigint NOT NULL, status text NOT NULL,
			margin numeric(12,2) NOT NULL, title text NOT NULL, body text NOT NULL, created_at timestamptz NOT NULL)`,
		fmt.Sprintf(`INSERT INTO bench_notes SELECT n, 'user-' || n / %d, 0, bench_status(n), n %% 1000 / 10.0, bench_note(n),
			repeat(md5(n::text) || ' ', 24), now() FROM generate_series(0, %d) n`, notesOfUser, len(u.tokens)*notesOfUser-1),
		"ALTER PUBLICATION "+publication+" ADD TABLE "+notesTable, "VACUUM (FREEZE, ANALYZE) "+notesTable)
}

// serveKeys serves the provider's key set on loopback.
func (u *endUsers) serveKeys() *httptest.Server {
	return httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"keys":[{"kty":"RSA","kid":"bench","e":"AQAB","n":%q}]}`, base64.RawURLEncoding.EncodeToString(u.key.N.Bytes()))
	}))
}

// startNotes starts a daemon whose view of the notes has its name. With the URL of a key set, the view has a rule. The
// daemon builds the view and is then restarted, so that its peak of memory is not that of the load.
func (r *round) startNotes(ctx context.Context, name, jwks string, edits ...func(*daemon) error) (*daemon, error) {
	notes := notesOf(name)
	if jwks != "" {
		notes.View += notesRule
	}
	d, err := r.install(ctx, sinkRedis, name, notes)
	if err != nil {
		return nil, err
	}
	if jwks != "" {
		if err := d.acceptUsers(jwks); err != nil {
			return nil, err
		}
	}
	for _, edit := range edits {
		if err := edit(d); err != nil {
			return nil, err
		}
	}
	if err := d.once(ctx); err != nil {
		return nil, err
	}
	return d, d.startReady(ctx)
}

// acceptUsers adds an access section that accepts the JWTs of a key set. Its rate limit is checked, but never reached.
func (d *daemon) acceptUsers(jwks string) error {
	d.key = access.NewKey()
	return d.editConfig(fmt.Sprintf(`access:
  keys: {bench: {sha256: [%q], scopes: [monitor]}}
  issuers: {bench: {issuer: %q, audience: bench, jwks: %q, claims: {id: jwt.sub}}}
  limits: {rate: 100000, burst: 100000}
`, access.HashOf(d.key).String(), userIssuer, jwks), "http: {", fmt.Sprintf("http: {max_live: %d, ", d.options.users))
}

// connection is an HTTP/1.1 connection to a daemon. It needs less CPU time and memory than an http.Client, which would
// take them from the daemon on a small machine.
type connection struct {
	socket  net.Conn
	answers *bufio.Reader
	request []byte
}

// connectHTTP opens a connection, which is closed when ctx ends.
func connectHTTP(ctx context.Context, dialer *net.Dialer, base string) (*connection, error) {
	socket, err := dialer.DialContext(ctx, "tcp", strings.TrimPrefix(base, "http://"))
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = socket.Close() }) // the measurement is over
	return &connection{socket: socket, answers: bufio.NewReader(socket)}, nil
}

// get sends a request, and returns the answer if its status is 200. token may be empty.
func (c *connection) get(path, token string) (*http.Response, error) {
	c.request = fmt.Appendf(c.request[:0], "GET %s HTTP/1.1\r\nHost: localhost\r\n", path)
	if token != "" {
		c.request = fmt.Appendf(c.request, "Authorization: Bearer %s\r\n", token)
	}
	c.request = append(c.request, "\r\n"...)
	if _, err := c.socket.Write(c.request); err != nil {
		return nil, err
	}
	res, err := http.ReadResponse(c.answers, nil)
	if err != nil || res.StatusCode == http.StatusOK {
		return res, err
	}
	answer, err := io.ReadAll(res.Body)
	return nil, refused(path, answer, res.StatusCode, errors.Join(err, res.Body.Close()))
}
