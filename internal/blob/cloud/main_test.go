package cloud

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"go.uber.org/goleak"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/test/awstest"
)

func TestMain(m *testing.M) {
	findAzureCredential = func(policy.Transporter) (azcore.TokenCredential, error) {
		return nil, errors.New("tests do not look for the machine's identity")
	}
	goleak.VerifyTestMain(m)
}

// signature is the secret part of the shared access signature in these tests.
const signature = "c2VjcmV0"

// clouds has a URL of each cloud. They need the environment of withCredentials.
var clouds = map[string]string{
	"s3":     "s3://bucket?endpoint=http://store.invalid&use_path_style=true",
	"gs":     "gs://bucket?anonymous=true&universe_domain=store.invalid",
	"azblob": "azblob://bucket",
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// isolate hides the machine's configuration and identities, and sets static credentials for AWS. Each variable is a
// NAME=value to set.
func isolate(t *testing.T, variables ...string) {
	awstest.Static(t)
	for name := range strings.FieldsSeq("ACCOUNT KEY SAS_TOKEN DOMAIN PROTOCOL IS_CDN IS_LOCAL_EMULATOR CONNECTION_STRING") {
		t.Setenv("AZURE_STORAGE_"+name, "")
	}
	for name := range strings.FieldsSeq("AZURE_STORAGEBLOB_CONNECTIONSTRING STORAGE_EMULATOR_HOST AWS_ENDPOINT_URL_S3 AWS_USE_DUALSTACK_ENDPOINT") {
		t.Setenv(name, "")
	}
	t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", filepath.Join(t.TempDir(), "none")) // the search ends at a missing file
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}
}

// withCredentials sets the environment for the URLs of clouds.
func withCredentials(t *testing.T) {
	isolate(t, "AZURE_STORAGE_ACCOUNT=account", "AZURE_STORAGE_DOMAIN=store.invalid", "AZURE_STORAGE_SAS_TOKEN=sp=rwdl&sig="+signature)
}

// openURL opens a bucket as the daemon does. The URL or the environment must name a server of the test.
func openURL(t *testing.T, address string) *blob.Bucket {
	t.Helper()
	b, err := blob.Open(t.Context(), address, "")
	must(t, err)
	t.Cleanup(func() { must(t, b.Close()) })
	return b
}

// openHandled is tryHandled for a valid URL.
func openHandled(t *testing.T, address string, handle http.HandlerFunc) *blob.Bucket {
	t.Helper()
	b, err := tryHandled(t, address, handle)
	must(t, err)
	return b
}

// tryHandled opens a bucket whose connections are pipes to handle, whatever their host is. No request leaves the
// process, and the test may run in virtual time. The handler gets the whole URL.
func tryHandled(t *testing.T, address string, handle http.HandlerFunc) (*blob.Bucket, error) {
	if err := blob.Validate(address); err != nil {
		return nil, err
	}
	transport := outgoing.APITransport()
	transport.Proxy, transport.DialContext, transport.DialTLSContext = nil, serve(t, "http", handle), serve(t, "https", handle)
	u, err := url.Parse(address)
	must(t, err)
	s, err := services[u.Scheme].open(t.Context(), u, transport)
	if err != nil {
		return nil, err
	}
	t.Cleanup(func() { must(t, s.Close()) })
	return blob.NewBucket(s), nil
}

// serve starts a server without a socket, and returns the function that connects to it.
func serve(t *testing.T, scheme string, handle http.HandlerFunc) func(context.Context, string, string) (net.Conn, error) {
	listener := &pipes{accepted: make(chan net.Conn), ended: t.Context().Done()}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.URL.Scheme, r.URL.Host = scheme, r.Host
		handle(w, r)
	})}
	var serving sync.WaitGroup
	server.ConnState = func(_ net.Conn, state http.ConnState) {
		switch state {
		case http.StateNew:
			serving.Add(1)
		case http.StateClosed:
			serving.Done()
		}
	}
	serving.Go(func() { server.Serve(listener) })
	t.Cleanup(func() {
		server.Close()
		serving.Wait()
	})
	return func(context.Context, string, string) (net.Conn, error) {
		client, other := net.Pipe()
		select {
		case listener.accepted <- other:
			return client, nil
		case <-listener.ended:
			return nil, net.ErrClosed
		}
	}
}

// pipes is a listener for connections in memory.
type pipes struct {
	accepted chan net.Conn
	ended    <-chan struct{}
}

func (p *pipes) Accept() (net.Conn, error) {
	select {
	case conn := <-p.accepted:
		return conn, nil
	case <-p.ended:
		return nil, net.ErrClosed
	}
}

func (p *pipes) Close() error { return nil }

func (p *pipes) Addr() net.Addr { return &net.UnixAddr{} }

// refuse answers with an error, in the format of the cloud with a scheme.
func refuse(w http.ResponseWriter, r *http.Request, scheme string, status int, code string) {
	io.Copy(io.Discard, r.Body)
	w.Header().Set("X-Ms-Error-Code", code)
	w.WriteHeader(status)
	switch {
	case r.URL.Query().Get("alt") == "media": // Google refuses a download with a text
		fmt.Fprint(w, "the reason")
	case scheme == "gs":
		fmt.Fprintf(w, `{"error":{"code":%d,"message":"the reason","errors":[{"reason":%q}]}}`, status, code)
	default:
		fmt.Fprintf(w, "\xef\xbb\xbf<Error><Code>%s</Code><Message>the\n reason</Message></Error>", code)
	}
}

// firstRequest returns the first request that use sends to a bucket. The bucket refuses all requests.
func firstRequest(t *testing.T, address string, use func(*blob.Bucket) error) (*http.Request, error) {
	first := make(chan *http.Request, 1)
	b, err := tryHandled(t, address, func(w http.ResponseWriter, r *http.Request) {
		select {
		case first <- r.Clone(t.Context()):
		default:
		}
		refuse(w, r, "s3", http.StatusForbidden, "AccessDenied")
	})
	if err != nil {
		return nil, err
	}
	if err := use(b); len(first) == 0 {
		return nil, err
	}
	return <-first, nil
}

// reading, writing and listing are operations for firstRequest and for tables of tests.
func reading(key string) func(*blob.Bucket) error {
	return func(b *blob.Bucket) error {
		_, err := b.ReadAll(context.Background(), key)
		return err
	}
}

func writing(key string) func(*blob.Bucket) error {
	return func(b *blob.Bucket) error { return b.WriteAll(context.Background(), key, []byte("text")) }
}

func listing(prefix string) func(*blob.Bucket) error {
	return func(b *blob.Bucket) error {
		_, err := b.List(&blob.ListOptions{Prefix: prefix}).Next(context.Background())
		return err
	}
}

// listKeys returns the keys of a list.
func listKeys(t *testing.T, b *blob.Bucket, options blob.ListOptions) (keys []string) {
	t.Helper()
	for list := b.List(&options); ; {
		o, err := list.Next(t.Context())
		if errors.Is(err, io.EOF) {
			return keys
		}
		must(t, err)
		keys = append(keys, o.Key)
	}
}
