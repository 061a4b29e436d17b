package azure

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/blob/rest"
)

// credential is what Azure's library finds on a machine.
type credential struct{}

func (credential) GetToken(_ context.Context, options policy.TokenRequestOptions) (azcore.AccessToken, error) {
	if len(options.Scopes) != 1 || options.Scopes[0] != "https://storage.azure.com/.default" {
		return azcore.AccessToken{}, errors.New("other scopes")
	}
	return azcore.AccessToken{Token: "token", ExpiresOn: time.Now().Add(time.Hour)}, nil
}

func TestToken(t *testing.T) {
	service := &url.URL{Scheme: "https", Host: "someone.blob.core.windows.net"}
	sign, err := bearer(credential{}, service)
	if err != nil {
		t.Fatal(err)
	}
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, service.String(), nil) // is not sent
	if err := sign(r, nil); err != nil || r.Header.Get("Authorization") != "Bearer token" || r.Header.Get("X-Ms-Version") == "" {
		t.Errorf("header %v, %v", r.Header, err)
	}
	service.Scheme = "http"
	if _, err := bearer(credential{}, service); err == nil {
		t.Error("a token is sent without encryption")
	}
}

// countedCredential counts the requests for tokens.
type countedCredential struct{ calls int }

func (c *countedCredential) GetToken(ctx context.Context, options policy.TokenRequestOptions) (azcore.AccessToken, error) {
	c.calls++
	return credential{}.GetToken(ctx, options)
}

func TestTokenIsKept(t *testing.T) {
	service, counted := &url.URL{Scheme: "https", Host: "store.invalid"}, &countedCredential{}
	sign, err := bearer(counted, service)
	if err != nil {
		t.Fatal(err)
	}
	for range 3 {
		if err := sign(httptest.NewRequestWithContext(t.Context(), http.MethodGet, service.String(), nil), nil); err != nil || counted.calls != 1 {
			t.Errorf("%d calls, %v", counted.calls, err)
		}
	}
}

func TestListOmitsFolders(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		const entry = "<Blob><Name>%s</Name><Properties><Last-Modified>Sat, 31 Jan 2026 12:00:00 GMT</Last-Modified></Properties>%s</Blob>"
		folder := ""
		if r.URL.Query().Get("include") == "metadata" {
			folder = "<Metadata><hdi_isfolder>true</hdi_isfolder></Metadata>"
		}
		fmt.Fprintf(w, "<EnumerationResults><Blobs>"+entry+entry+"</Blobs></EnumerationResults>", "objects/ab", folder, "objects/ab/abcd", "<Metadata/>")
	}))
	defer server.Close()
	container, err := url.Parse(server.URL + "/container/")
	if err != nil {
		t.Fatal(err)
	}
	s := &store{container: container, client: rest.Client{HTTP: server.Client(), Decode: decode}}
	page, _, err := s.List(t.Context(), blob.ListOptions{Prefix: "objects/"}, "")
	if err != nil || len(page) != 1 || page[0].Key != "objects/ab/abcd" {
		t.Errorf("%d objects, %v", len(page), err)
	}
}

func TestOptions(t *testing.T) {
	for _, test := range []struct{ query, environment, want string }{
		{"storage_account=a", "", "https://a.blob.core.windows.net/"},
		{"", "AZURE_STORAGE_ACCOUNT=a", "https://a.blob.core.windows.net/"},
		{"storage_account=b&domain=blob.core.chinacloudapi.cn", "AZURE_STORAGE_ACCOUNT=a", "https://b.blob.core.chinacloudapi.cn/"},
		{"domain=files.example.com&cdn=true", "AZURE_STORAGE_ACCOUNT=a", "https://files.example.com/"},
		{"domain=azurite:10000&localemu=true&protocol=http", "AZURE_STORAGE_ACCOUNT=a", "http://azurite:10000/a/"},
		{"domain=localhost:10000&protocol=http", "AZURE_STORAGE_ACCOUNT=a", "http://localhost:10000/a/"},
		{"", "AZURE_STORAGE_CONNECTION_STRING=AccountName=c;AccountKey=a2V5;EndpointSuffix=core.usgovcloudapi.net", "https://c.blob.core.usgovcloudapi.net/"},
		{"", "", "no storage account"},
		{"storage_account=a&protocol=ftp", "", "want http or https"},
		{"storage_account=a&region=eu", "", `unknown parameter "region"`},
		{"", "AZURE_STORAGE_CONNECTION_STRING=AccountName=c", "neither AccountName and AccountKey"},
	} {
		name, value, _ := strings.Cut(test.environment, "=")
		o, err := environment(func(asked string) string {
			if asked == name {
				return value
			}
			return ""
		}).with(&url.URL{RawQuery: test.query})
		got := o.service()
		if err == nil && o.connection != "" {
			got, _, err = o.connect()
		}
		if err != nil && !strings.Contains(err.Error(), test.want) || err == nil && got.String() != test.want {
			t.Errorf("%s, %s: %v, %v; want %s", test.query, test.environment, got, err, test.want)
		}
	}
}
