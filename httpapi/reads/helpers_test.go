package reads

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/migrations"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/test/apitest"
	"github.com/lanternist/lanternist/test/devstack"
)

var commitTime = time.Date(2026, 11, 20, 23, 4, 12, 0, time.UTC)

// appendOrders appends batches of one transaction with three events each. The transactions commit at 0/1000, 0/2000, …
func appendOrders(t *testing.T, w *world, batches int) {
	t.Helper()
	for n := 1; n <= batches; n++ {
		appendOrder(t, w, n)
	}
}

// appendOrder appends the n-th of them.
func appendOrder(t *testing.T, w *world, n int) {
	t.Helper()
	schema, err := w.registry.Register(t.Context(), apitest.OrdersSchema)
	must(t, err)
	tx := event.Transaction{
		XID: uint32(700 + n), CommitLSN: pglogrepl.LSN(n * 0x1000), EndLSN: pglogrepl.LSN(n*0x1000 + 0x30),
		CommitTime: commitTime.Add(time.Duration(n) * time.Minute),
	}
	part := journal.Part{Transaction: tx, Complete: true}
	for i := range 3 {
		id := fmt.Sprint(n, "-", i)
		part.Events = append(part.Events, event.Event{
			Transaction: &tx, Ordinal: uint32(i), Op: event.Insert, Schema: schema, After: row.Of(&id, nil, nil),
		})
	}
	_, err = w.journal.Append(t.Context(), []journal.Part{part})
	must(t, err)
}

// certificate makes a certificate for 127.0.0.1 and returns its files and a pool that trusts it.
func certificate(t *testing.T) (cert, key string, pool *x509.CertPool) {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "test"}, NotAfter: time.Now().Add(time.Hour),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &private.PublicKey, private)
	must(t, err)
	raw, err := x509.MarshalPKCS8PrivateKey(private)
	must(t, err)
	dir := t.TempDir()
	cert, key = filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
	must(t, os.WriteFile(cert, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600))
	must(t, os.WriteFile(key, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: raw}), 0o600))
	parsed, err := x509.ParseCertificate(der)
	must(t, err)
	pool = x509.NewCertPool()
	pool.AddCert(parsed)
	return cert, key, pool
}

// newEventStore returns an event store in a database of its own.
func newEventStore(t *testing.T) *eventstore.Store {
	db := devstack.Postgres(t)
	_, err := migrations.Apply(t.Context(), db.Conn(t.Context()))
	must(t, err)
	pool, err := pgxpool.New(t.Context(), db.URL())
	must(t, err)
	t.Cleanup(pool.Close)
	return eventstore.New(pool)
}

func (w *world) post(path, body string) reply {
	w.t.Helper()
	req, err := http.NewRequestWithContext(w.t.Context(), http.MethodPost, w.http.URL+path, strings.NewReader(body))
	must(w.t, err)
	resp, err := w.http.Client().Do(req)
	must(w.t, err)
	defer resp.Body.Close()
	var answer bytes.Buffer
	_, err = answer.ReadFrom(resp.Body)
	must(w.t, err)
	return reply{resp, answer.Bytes()}
}
