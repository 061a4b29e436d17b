package cloud

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/sas"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/test/blobtest"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

func TestAzure(t *testing.T) {
	testplan.Subject(t, "events/brokers")
	server := devstack.Azurite(t)
	endpoint, domain := "BlobEndpoint="+server+"/"+devstack.AzuriteAccount, strings.TrimPrefix(server, "http://")
	connection := "AccountName=" + devstack.AzuriteAccount + ";AccountKey=" + devstack.AzuriteKey + ";" + endpoint + ";"
	client, err := container.NewClientFromConnectionString(connection, "bucket", &container.ClientOptions{Transport: outgoing.Options{NoKeepAlive: true}.Client()})
	must(t, err)
	_, err = client.Create(t.Context(), nil)
	must(t, err)

	account, address := "AZURE_STORAGE_ACCOUNT="+devstack.AzuriteAccount, "azblob://bucket?protocol=http&domain="+domain
	isolate(t, account, "AZURE_STORAGE_KEY="+devstack.AzuriteKey)
	blobtest.Run(t, openURL(t, address))
	t.Run("names", func(t *testing.T) {
		checkObjectNames(t, address, func() (names []string) {
			all, err := client.NewListBlobsFlatPager(nil).NextPage(t.Context())
			must(t, err)
			for _, o := range all.Segment.BlobItems {
				names = append(names, *o.Name)
			}
			return names
		})
	})

	signed, err := client.GetSASURL(sas.ContainerPermissions{Read: true, Write: true, Delete: true, List: true}, time.Now().Add(time.Hour), nil)
	must(t, err)
	_, token, _ := strings.Cut(signed, "?")
	for name, environment := range map[string][]string{
		"connection string":                  {"AZURE_STORAGE_CONNECTION_STRING=" + connection + "\n"},
		"connection string with a signature": {"AZURE_STORAGE_CONNECTION_STRING=SharedAccessSignature=?" + token + ";" + endpoint},
		"signature":                          {account, "AZURE_STORAGE_SAS_TOKEN=?" + token, "AZURE_STORAGE_PROTOCOL=http", "AZURE_STORAGE_DOMAIN=" + domain},
	} {
		t.Run(name, func(t *testing.T) {
			isolate(t, environment...)
			must(t, blob.Probe(t.Context(), openURL(t, "azblob://bucket"), "probe/"))
		})
	}
}

// identity is what Azure's library finds on a machine. It counts the requests for tokens.
type identity struct{ requests int }

func (i *identity) GetToken(_ context.Context, options policy.TokenRequestOptions) (azcore.AccessToken, error) {
	if i.requests++; !slices.Equal(options.Scopes, []string{"https://storage.azure.com/.default"}) {
		return azcore.AccessToken{}, errors.New("other scopes")
	}
	return azcore.AccessToken{Token: "token", ExpiresOn: time.Now().Add(time.Hour)}, nil
}

func TestTokenIsKept(t *testing.T) {
	isolate(t)
	machine, before := &identity{}, findAzureCredential
	defer func() { findAzureCredential = before }()
	findAzureCredential = func(policy.Transporter) (azcore.TokenCredential, error) { return machine, nil }
	b := openHandled(t, "azblob://bucket?storage_account=a&domain=store.invalid", func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer token" {
			t.Errorf("header %v", r.Header)
		}
		w.WriteHeader(http.StatusAccepted)
	})
	for range 3 {
		if err := b.Delete(t.Context(), "a"); err != nil || machine.requests != 1 {
			t.Errorf("%d requests for tokens, %v", machine.requests, err)
		}
	}
}

func TestAzureGetsSignatureAndChecksum(t *testing.T) {
	withCredentials(t)
	r, err := firstRequest(t, clouds["azblob"], writing("a"))
	must(t, err)
	if r.URL.Query().Get("sig") != signature || r.Header.Get("Authorization") != "" || r.Header.Get("X-Ms-Content-Crc64") == "" {
		t.Errorf("%s with header %v", r.URL, r.Header)
	}
}

func TestListOmitsFolders(t *testing.T) {
	withCredentials(t)
	b := openHandled(t, clouds["azblob"], func(w http.ResponseWriter, r *http.Request) {
		const entry = "<Blob><Name>%s</Name><Properties><Last-Modified>Sat, 31 Jan 2026 12:00:00 GMT</Last-Modified>" +
			"<Content-Length>0</Content-Length></Properties>%s</Blob>"
		folder := ""
		if r.URL.Query().Get("include") == "metadata" {
			folder = "<Metadata><hdi_isfolder>true</hdi_isfolder></Metadata>"
		}
		fmt.Fprintf(w, "<EnumerationResults><Blobs>"+entry+entry+"</Blobs></EnumerationResults>", "objects/ab", folder, "objects/ab/abcd", "<Metadata/>")
	})
	if keys := listKeys(t, b, blob.ListOptions{Prefix: "objects/"}); !slices.Equal(keys, []string{"objects/ab/abcd"}) {
		t.Errorf("listed %q", keys)
	}
}
