package kafka

import (
	"crypto/tls"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lanternist/lanternist/projectors/sink"
)

// may returns a right of a user on the topic orders.
func may(operation kmsg.ACLOperation) kfake.ACL {
	return kfake.ACL{Resource: kmsg.ACLResourceTypeTopic, Name: "orders", Pattern: kmsg.ACLResourcePatternTypeLiteral, Operation: operation, Allow: true}
}

func TestCheck(t *testing.T) {
	certificate, caFile := selfSigned(t)
	secure := []kfake.Opt{
		kfake.TLS(&tls.Config{Certificates: []tls.Certificate{certificate}}), kfake.EnableSASL(), kfake.EnableACLs(),
		kfake.User("PLAIN", "writer", "hunter2", may(kmsg.ACLOperationDescribe), may(kmsg.ACLOperationWrite)),
		kfake.User("PLAIN", "reader", "hunter2", may(kmsg.ACLOperationDescribe)),
		kfake.User("PLAIN", "nobody", "hunter2"),
	}
	only := cluster(t, secure...)
	onlyPlain(only)
	encrypted, unprotected := only.ListenAddrs(), cluster(t).ListenAddrs()
	stopped := cluster(t)
	gone := stopped.ListenAddrs()
	stopped.Close()
	for _, test := range []struct {
		name        string
		brokers     []string
		login, rest string
		hint        string // "" if the check succeeds
	}{
		{"without a login", unprotected, "", "/orders", ""},
		{"without a topic", unprotected, "", "", ""},
		{"chooses a mechanism", encrypted, "writer:hunter2@", "/orders?tls=true&ca_file=" + caFile, ""},
		{"mechanism that is not offered", encrypted, "writer:hunter2@", "/orders?tls=true&sasl=scram-sha-256&ca_file=" + caFile, hintLogin},
		{"no right to write", encrypted, "reader:hunter2@", "/orders?tls=true&ca_file=" + caFile, hintRights},
		{"no right at all", encrypted, "nobody:hunter2@", "/orders?tls=true&ca_file=" + caFile, hintRights},
		{"unknown authority", encrypted, "writer:hunter2@", "/orders?tls=true", hintRunning},
		{"without encryption", encrypted, "writer:hunter2@", "/orders", hintRunning},
		{"stopped", gone, "", "/orders", hintRunning},
	} {
		t.Run(test.name, func(t *testing.T) {
			err := target(t, test.brokers, test.login, test.rest).Check(t.Context())
			if (err == nil) != (test.hint == "") || sink.Hint(err) != test.hint {
				t.Errorf("error %v, hint %q, want %q", err, sink.Hint(err), test.hint)
			}
			if err != nil && strings.Contains(err.Error(), "hunter") {
				t.Errorf("the error has the password: %v", err)
			}
		})
	}
}

// onlyPlain makes brokers offer one mechanism, as a real cluster does that has not configured the others.
func onlyPlain(c *kfake.Cluster) {
	c.ControlKey(int16(kmsg.SASLHandshake), func(asked kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		request := asked.(*kmsg.SASLHandshakeRequest)
		answer := request.ResponseKind().(*kmsg.SASLHandshakeResponse)
		answer.ErrorCode, answer.SupportedMechanisms = kerr.UnsupportedSaslMechanism.Code, []string{"PLAIN"}
		return answer, nil, request.Mechanism != "PLAIN"
	})
}

// selfSigned returns a certificate for 127.0.0.1 and a file with its authority.
func selfSigned(t *testing.T) (tls.Certificate, string) {
	t.Helper()
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	file := filepath.Join(t.TempDir(), "ca.pem")
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return server.TLS.Certificates[0], file
}
