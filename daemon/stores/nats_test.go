package stores

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/store/journal/jetstream"
	"github.com/lanternist/lanternist/test/devstack/tlsproxy"
	"github.com/lanternist/lanternist/test/natstest"
)

// onNATS runs a test for a single daemon and for a cluster. configure takes the settings of the journal.
func onNATS(t *testing.T, test func(t *testing.T, configure func(journal string) *config.Config)) {
	t.Parallel()
	for name, more := range map[string]string{"alone": "", "cluster": "cluster: {node: a, timeout: 1m}"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			file := filepath.Join(t.TempDir(), "lanternist.yaml")
			test(t, func(journal string) *config.Config {
				text := "source: {url: 'postgres://127.0.0.1/shop', tables: [public.*]}\nviews: [a]\njournal: {" + journal + "}\n" + more
				cfg, err := config.Parse(file, []byte(text), os.LookupEnv)
				must(t, err)
				return cfg
			})
		})
	}
}

func TestNATSWithCredentialsAndCertificates(t *testing.T) {
	onNATS(t, func(t *testing.T, configure func(string) *config.Config) {
		ca := tlsproxy.NewAuthority(t)
		cert, key := ca.Issue("journal")
		options := server.Options{JetStream: true, TLSConfig: ca.Server(tls.RequireAndVerifyClientCert), TLSVerify: true, TLSTimeout: 20}
		creds := natstest.RequireCredentials(t, &options)
		url := fmt.Sprintf("tls://%s?ca_file=%s&cert_file=%s&key_file=%s", natstest.StartWith(t, options).Addr(), ca.File, cert, key)
		_, err := runDaemon(t, configure("url: '"+url+"'"), 1)
		failsWith(t, err, "Authorization Violation")
		url += "&creds_file=" + creds
		_, err = runDaemon(t, configure("url: '"+url+"'"), 1)
		must(t, err)
		must(t, jetstream.Remove(t.Context(), url, jetstream.Config{Stream: "lanternist"}, quiet))
	})
}

// startRequiringSize starts a server whose account requires streams with a limit of at most 16 MiB.
func startRequiringSize(t *testing.T) (setting string) {
	s := natstest.StartWith(t, server.Options{JetStream: true})
	must(t, s.GlobalAccount().UpdateJetStreamLimits(map[string]server.JetStreamAccountLimits{"": {
		MaxMemory: -1, MaxStore: -1, MaxStreams: 3, MaxConsumers: -1, MaxBytesRequired: true, StoreMaxStreamBytes: 16 << 20,
	}}))
	return "url: '" + s.ClientURL() + "'"
}

func TestNATSAccountThatRequiresASize(t *testing.T) {
	onNATS(t, func(t *testing.T, configure func(string) *config.Config) {
		url := startRequiringSize(t)
		_, err := runDaemon(t, configure(url), 1)
		failsWith(t, err, "set journal.stream_size")
		_, err = runDaemon(t, configure(url+", stream_size: 1GiB"), 1)
		failsWith(t, err, "lower journal.stream_size")
		_, err = runDaemon(t, configure(url+", stream_size: 3MiB"), 1)
		must(t, err)

		// The default retention must trim even the smallest batches before the stream is full.
		cfg := configure(url + ", stream_size: 3MiB")
		entries, err := ViewLog(t.Context(), cfg)
		must(t, err)
		defer entries.Close()
		before, err := entries.Size(t.Context())
		must(t, err)
		const batches, headerBytes = 20, 128
		_, err = runDaemon(t, cfg, batches)
		must(t, err)
		after, err := entries.Size(t.Context())
		must(t, err)
		last, err := entries.Read(t.Context(), batches)
		must(t, err)
		overhead := (after-before)/batches - int64(len(last))
		if int64(cfg.Journal.Retention.Size)/headerBytes*(headerBytes+overhead) >= int64(cfg.Journal.StreamSize) {
			t.Errorf("with %d bytes more for each batch, a retention of %s fills the stream", overhead, cfg.Journal.Retention.Size)
		}
	})
}

// logWatch calls seen for each line of a log that has a text.
type logWatch struct {
	text string
	seen func()
}

func (w logWatch) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte(w.text)) {
		w.seen()
	}
	return len(line), nil
}

func openWatched(t *testing.T, cfg *config.Config, w logWatch) *Stores {
	t.Helper()
	s, err := Open(t.Context(), cfg, Options{Parts: Keys | Log, Create: true, Log: slog.New(slog.NewTextHandler(w, nil))})
	must(t, err)
	return s
}

func TestFullNATSStreamDropsNothing(t *testing.T) {
	for name, size := range map[string]int{"journal": 900 << 10, "pieces": 1200 << 10, "bucket": 900 << 10} {
		value := bytes.Repeat([]byte("x"), size)
		write := func(ctx context.Context, s *Stores, n uint64) error {
			if name == "bucket" {
				return s.Control.Put(ctx, fmt.Sprint("key", n), value)
			}
			return s.Log.Append(ctx, n, value)
		}
		read := func(ctx context.Context, s *Stores, n uint64) ([]byte, error) {
			if name == "bucket" {
				got, _, err := s.Control.Get(ctx, fmt.Sprint("key", n))
				return got, err
			}
			return s.Log.Read(ctx, n)
		}
		t.Run(name, func(t *testing.T) {
			onNATS(t, func(t *testing.T, configure func(string) *config.Config) {
				url, fitting := startRequiringSize(t), uint64(3<<20/size)
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				full := logWatch{"raise journal.stream_size", cancel}
				s := openWatched(t, configure(url+", stream_size: 3MiB"), full)
				for n := range fitting {
					must(t, write(ctx, s, n+1))
				}
				if err := write(ctx, s, fitting+1); !errors.Is(err, context.Canceled) {
					t.Errorf("write to a full stream: %v; want that it waits and names the setting", err)
				}
				must(t, s.Close())

				ctx, cancel = context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				s = openWatched(t, configure(url+", stream_size: 6MiB"), full)
				must(t, errors.Join(write(ctx, s, fitting+1), s.Close()))

				s = openWatched(t, configure(url+", stream_size: 3MiB"), full)
				defer s.Close()
				for n := range fitting + 1 {
					if got, err := read(ctx, s, n+1); err != nil || !bytes.Equal(got, value) {
						t.Errorf("value %d has %d bytes, %v", n+1, len(got), err)
					}
				}
			})
		})
	}
}

func TestNATSPasswordIsReadAgain(t *testing.T) {
	onNATS(t, func(t *testing.T, configure func(string) *config.Config) {
		file := filepath.Join(t.TempDir(), "password")
		write := func(text string) { must(t, os.WriteFile(file, []byte(text), 0o600)) }
		srv, require := natstest.StartWithSecret(t, "second")
		write("first")
		cfg := configure(fmt.Sprintf("url: 'nats://app:${file:%s}@%s'", file, srv.Addr()))
		write("second")
		s, err := Open(t.Context(), cfg, Options{Parts: Keys | Log, Create: true})
		must(t, err)
		defer s.Close()
		must(t, s.Log.Append(t.Context(), 1, []byte("before")))
		write("third")
		require("third")
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		must(t, errors.Join(s.Log.Append(ctx, 2, []byte("after")), s.Control.Put(ctx, "key", nil)))
	})
}
