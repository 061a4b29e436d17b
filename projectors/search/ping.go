package search

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/projectors/sink"
)

// Ping asks the cluster for its health. Its error is for a person who checks a configuration: sink.Hint returns
// what to do, also for errors that would be transient later.
func (c *Client) Ping(ctx context.Context) error {
	var health struct {
		Status string `json:"status"`
	}
	err := c.do(ctx, esapi.ClusterHealthRequest{Timeout: 5 * time.Second, FilterPath: []string{"status"}}, &health)
	if err == nil {
		if health.Status == "" {
			return sink.Fatalf(hintURL, "elasticsearch: %s: no health in the answer", c.nodes.names)
		}
		return nil
	}
	if isManaged(err) { // it has accepted the credentials, and has no health
		return nil
	}
	if hint := pingHint(err); hint != "" {
		return sink.Fatalf(hint, "elasticsearch: %w", err)
	}
	return fmt.Errorf("elasticsearch: %w", classify(err))
}

// pingHint returns what to do if the client cannot communicate with the server, or "".
func pingHint(err error) string {
	var (
		unknownCA x509.UnknownAuthorityError
		badHost   x509.HostnameError
		verify    *tls.CertificateVerificationError
		record    tls.RecordHeaderError
		dial      *net.OpError
		dns       *net.DNSError
	)
	switch {
	case errors.Is(err, errAWSCredentials):
		return hintAWS
	case errors.As(err, &unknownCA), errors.As(err, &badHost), errors.As(err, &verify), errors.As(err, &record),
		errors.Is(err, outgoing.ErrFingerprint):
		return hintTLS
	case errors.As(err, &dns), errors.As(err, &dial), errors.Is(err, context.DeadlineExceeded):
		return hintRunning
	case errors.As(err, new(*unreachableError)), errors.Is(err, errNotElasticsearch):
		return hintURL
	}
	if s := statusOf(err); s >= 500 || s == http.StatusTooManyRequests {
		return hintRunning
	}
	denied := statusOf(err) == http.StatusUnauthorized || statusOf(err) == http.StatusForbidden
	if isKind(err, kindProxy) && !denied {
		return hintURL
	}
	return ""
}
