package natsconn

import (
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/natstest"
)

func TestParseAddress(t *testing.T) {
	for text, want := range map[string]string{
		"a:1, nats://b":                               "{[a:1 nats://b] false {  } {   } []}",
		"nats://u:p%40@a,b":                           "{[nats://a b] false {u p@ } {   } []}",
		"nats://t@a,nats://t@[::1]:2":                 "{[nats://a nats://[::1]:2] false {  t} {   } []}",
		"nats://t@a,nats://other@b":                   "{[nats://t@a nats://other@b] true {  } {   } []}",
		"wss://a/path?ca_file=x,wss://b?ca_file=x":    "{[wss://a/path wss://b] false {  } { x  } []}",
		"nats://a?creds_file=x,nats://b?creds_file=y": "creds_file is there twice",
		"nats://hidden@a,b?creds_file=x":              "both a user and creds_file",
		"nats://a?ca_file=x":                          "need tls://",
		"nats://a?creds=x":                            `[there is no option "creds"`,
		"nats://u:hidden/@a":                          "not a URL",
	} {
		if got := fmt.Sprint(parseAddress(text)); !strings.Contains(got, want) || strings.Contains(got, "hidden") {
			t.Errorf("%s: %s; want %s", text, got, want)
		}
	}
}

func TestConnectionOutlastsRefusals(t *testing.T) {
	for name, user := range map[string]string{"password": "app:", "token": ""} {
		t.Run(name, func(t *testing.T) {
			server, require := natstest.StartWithSecret(t, "old")
			url := func(text string) string { return fmt.Sprintf("nats://%s%s@%s", user, text, server.Addr()) }
			var reads atomic.Int32
			late := secret.New(url("old"), func() (string, error) {
				if reads.Add(1) < 5 {
					return "", os.ErrNotExist
				}
				return url("new"), nil
			})
			log := slog.New(slog.DiscardHandler)
			conn, err := Open(url("old"), late, "test", log, nats.ReconnectWait(time.Millisecond), nats.ReconnectJitter(0, 0))
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			if _, err := Open(url("wrong"), late, "test", log); !LoginRefused(err) || !strings.Contains(err.Error(), "does not exist") {
				t.Errorf("refusal with a missing file: %v", err)
			}
			require("new")
			devstack.Eventually(t, time.Minute, func() error {
				if reads.Load() < 5 || !conn.IsConnected() {
					return fmt.Errorf("%s after %d readings", conn.Status(), reads.Load())
				}
				return nil
			})
		})
	}
}
