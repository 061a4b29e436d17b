package remote

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/lanternist/lanternist/cmd/lanternist/dev"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/internal/yamlfile"
)

// ErrNoDaemon means that nothing listens at the configured address.
var ErrNoDaemon = errors.New("no daemon is running")

// Client sends requests to the running daemon of a configuration. It is not safe for concurrent use.
type Client struct {
	cfg        *config.Config
	HTTP       *http.Client
	Base       string
	credential credential

	recognized bool   // the daemon that answers belongs to the configuration
	answered   bool   // that daemon has answered a request
	problems   error  // of the configuration; reported if no daemon answers
	devRun     string // the name of the run of "lanternist dev" that has started this command, or ""
}

// ClientTimeout is the longest time for one answer.
const ClientTimeout = 30 * time.Second

// NewClient returns a client for the daemon of a configuration.
func NewClient(cfg *config.Config) (*Client, error) {
	host, port, err := net.SplitHostPort(cfg.HTTP.Listen)
	if err != nil {
		return nil, fmt.Errorf("http.listen: %w", err)
	}
	if ip := net.ParseIP(host); host == "" || ip != nil && ip.IsUnspecified() {
		host = "127.0.0.1"
	}
	options, scheme := outgoing.Options{Timeout: ClientTimeout, Redirect: outgoing.FollowRedirects}, "http://"
	if cfg.HTTP.TLSCert != "" {
		pem, err := yamlfile.ReadText(cfg.Path(cfg.HTTP.TLSCert))
		if err != nil {
			return nil, fmt.Errorf("http.tls_cert: %w", err)
		}
		// Only the daemon's own certificate is accepted, whatever name it was issued for.
		options.TLS, scheme = outgoing.TrustOnly(pem, certificateName(pem)), "https://"
		options.NoProxy, options.NoHTTP2, options.ConnectTimeout = true, true, ClientTimeout
	}
	return &Client{cfg: cfg, HTTP: options.Client(), credential: credentialFor(cfg), Base: scheme + net.JoinHostPort(host, port)}, nil
}

// Connect reads a configuration and returns a client for its daemon, which need not be running. While the daemon
// answers, only the section http must be valid, because this command may not have the environment variables that the
// rest refers to.
func Connect(file string) (*config.Config, *Client, error) {
	cfg, problems := config.Load(file)
	if problems != nil {
		load := config.LoadClient
		if environmentKey() != "" {
			load = config.LoadClientWithKey
		}
		var err error
		if cfg, err = load(file); err != nil {
			return nil, nil, diag.BadInput(err)
		}
	}
	client, err := NewClient(cfg)
	if err != nil {
		return nil, nil, diag.BadInput(err)
	}
	client.problems = problems
	if name, base, ok := dev.Surrounding(); ok {
		// With answered, the command does not open the configured stores after the run has ended.
		client.devRun, client.Base, client.answered = name, base, true
	}
	return cfg, client, nil
}

// Get reads an answer into v. Its error wraps ErrNoDaemon if nothing listens, or if the daemon of another deployment
// does, unless the right daemon has answered this client before.
func (c *Client) Get(ctx context.Context, path string, query url.Values, v any) error {
	return c.Do(ctx, http.MethodGet, path, query, v)
}

// Post sends a request without a body, and reads the answer into v unless that is nil.
func (c *Client) Post(ctx context.Context, path string, v any) error {
	return c.Do(ctx, http.MethodPost, path, nil, v)
}

// Do sends a request without a body, after it has checked that the daemon belongs to this configuration.
func (c *Client) Do(ctx context.Context, method, path string, query url.Values, v any) error {
	if err := c.recognizeOnce(ctx); err != nil {
		return err
	}
	if len(query) > 0 {
		path += "?" + query.Encode()
	}
	return c.Send(ctx, method, path, v)
}

// PostJSON sends body as JSON, and reads the answer into v unless that is nil.
func (c *Client) PostJSON(ctx context.Context, path string, body, v any) error {
	text, err := json.Marshal(body)
	if err != nil {
		return err
	}
	if err := c.recognizeOnce(ctx); err != nil {
		return err
	}
	return c.exchange(ctx, http.MethodPost, path, bytes.NewReader(text), v)
}

func (c *Client) recognizeOnce(ctx context.Context) error {
	if c.recognized {
		return nil
	}
	if err := c.Recognize(ctx); err != nil {
		return c.absent(err)
	}
	c.recognized = true
	return nil
}

// Send sends a request to the daemon that listens, without checking that it belongs to the configuration.
func (c *Client) Send(ctx context.Context, method, path string, v any) error {
	return c.exchange(ctx, method, path, nil, v)
}

// bodyReader takes the place of v in a request whose answer is not one JSON value.
type bodyReader func(body io.Reader) error

func (c *Client) exchange(ctx context.Context, method, path string, body io.Reader, v any) error {
	req, err := http.NewRequestWithContext(ctx, method, c.Base+path, body)
	if err != nil {
		return err
	}
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	if c.credential.text != "" {
		req.Header.Set("Authorization", "Bearer "+c.credential.text)
	}
	res, err := c.HTTP.Do(req)
	if errors.Is(err, syscall.ECONNREFUSED) && c.answered {
		// Not ErrNoDaemon: the command would open the stores itself, and keep the daemon from starting again.
		return fmt.Errorf("the daemon at %s has stopped meanwhile; when it runs again, see lanternist status, and repeat the command", c.Base)
	}
	if errors.Is(err, syscall.ECONNREFUSED) {
		return c.absent(fmt.Errorf("%w at %s", ErrNoDaemon, c.Base))
	}
	if refused, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.Expired {
			return fmt.Errorf("the certificate of the daemon at %s is not accepted: %w; renew %s and its key", c.Base, refused.Err, c.cfg.Path(c.cfg.HTTP.TLSCert))
		}
		return fmt.Errorf("the certificate of the daemon at %s is not accepted: %w; the daemon keeps its former certificate "+
			"while %s and its key are no valid pair, and logs that", c.Base, refused.Err, c.cfg.Path(c.cfg.HTTP.TLSCert))
	}
	if err != nil {
		return err
	}
	defer res.Body.Close()
	c.answered = c.recognized
	if res.StatusCode >= 400 {
		return problemOf(res, c.credential.hint(res.StatusCode))
	}
	if v == nil {
		return nil
	}
	if read, ok := v.(bodyReader); ok {
		return read(res.Body)
	}
	if err := json.NewDecoder(res.Body).Decode(v); err != nil {
		return fmt.Errorf("%s %s: %w", method, path, err)
	}
	return nil
}

// absent returns the error for a missing daemon. Commands that work without a daemon need the whole configuration. If
// it has problems, absent returns them, and the error no longer wraps ErrNoDaemon.
func (c *Client) absent(err error) error {
	if c.problems == nil {
		return err
	}
	return diag.BadInput(fmt.Errorf("%v; the configuration has problems:\n%w", err, c.problems)) //nolint:errorlint // see above
}

// AnswerError is an error answer of the daemon.
type AnswerError struct {
	Status int
	Text   string
}

func (e *AnswerError) Error() string { return e.Text }

// Refusal makes a command exit with 2 if the daemon answered with 422 or one of the other statuses. A missing view or
// projector gives exit code 1 in all commands.
func Refusal(err error, others ...int) error {
	refused, ok := errors.AsType[*AnswerError](err)
	if ok && (refused.Status == http.StatusUnprocessableEntity || slices.Contains(others, refused.Status)) {
		return diag.BadInput(err)
	}
	return err
}

// problemOf returns the error of an answer. hint is added to its text.
func problemOf(res *http.Response, hint string) error {
	body, err := io.ReadAll(io.LimitReader(res.Body, 64<<10))
	if err != nil {
		return fmt.Errorf("%s: %w", res.Status, err)
	}
	var p struct {
		Title, Detail string
		Errors        []struct{ Location, Message string }
	}
	if json.Unmarshal(body, &p) != nil || p.Detail == "" {
		return &AnswerError{res.StatusCode, res.Status + ": " + strings.TrimSpace(string(body)) + hint}
	}
	for _, e := range p.Errors {
		p.Detail += fmt.Sprintf("; %s: %s", strings.TrimPrefix(e.Location, "query."), e.Message)
	}
	return &AnswerError{res.StatusCode, p.Detail + hint}
}
