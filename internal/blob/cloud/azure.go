package cloud

import (
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"
	azblob "github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"
	gocloud "gocloud.dev/blob"
	"gocloud.dev/blob/azureblob"

	"github.com/lanternist/lanternist/internal/outgoing"
)

var azureParameters = map[string]check{
	"storage_account": nil, "domain": nil, "cdn": boolean, "localemu": boolean,
	"protocol": func(value string) string {
		return require(value == "" || value == "http" || value == "https", value, "http or https")
	},
}

// findAzureCredential finds a service principal, a workload or managed identity, or the login of a command-line tool.
// Tests replace it.
var findAzureCredential = func(transport policy.Transporter) (azcore.TokenCredential, error) {
	return azidentity.NewDefaultAzureCredential(&azidentity.DefaultAzureCredentialOptions{Transport: transport})
}

func connectAzure(ctx context.Context, u *url.URL, transport *http.Transport) (*gocloud.Bucket, error) {
	client, err := azureClient(u, &container.ClientOptions{
		Transport:       clientOver(transport),
		PerCallPolicies: []policy.Policy{azureKeys{}},
		Retry:           policy.RetryOptions{MaxRetries: attempts - 1, RetryDelay: retryDelayMin, MaxRetryDelay: retryDelayMax, ShouldRetry: azureRetryable},
	})
	if err != nil {
		return nil, err
	}
	if !isHTTP(client.URL()) {
		return nil, errors.New("the address of the storage account is not a URL with http or https")
	}
	return azureblob.OpenBucket(ctx, client, nil)
}

// azureClient authenticates with the first that the environment has: the account's key, a shared access signature, a
// connection string, or an identity.
func azureClient(u *url.URL, options *container.ClientOptions) (*container.Client, error) {
	account, service := azureService(u.Query())
	address := service.JoinPath(u.Host).String()
	key, signature := os.Getenv("AZURE_STORAGE_KEY"), strings.Trim(os.Getenv("AZURE_STORAGE_SAS_TOKEN"), "? \r\n")
	connection := cmp.Or(os.Getenv("AZURE_STORAGE_CONNECTION_STRING"), os.Getenv("AZURE_STORAGEBLOB_CONNECTIONSTRING"))
	hasKey := key != "" && os.Getenv("AZURE_STORAGE_ACCOUNT") != ""
	switch {
	case !hasKey && signature == "" && connection != "":
		connection = strings.Replace(strings.Trim(connection, "; \n"), "SharedAccessSignature=?", "SharedAccessSignature=", 1)
		return container.NewClientFromConnectionString(connection, u.Host, options)
	case account == "":
		return nil, errors.New("no storage account: add ?storage_account=… to the URL, or set AZURE_STORAGE_ACCOUNT")
	case hasKey:
		credential, err := container.NewSharedKeyCredential(account, key)
		if err != nil {
			return nil, fmt.Errorf("the key of storage account %s is not Base64", account)
		}
		return container.NewClientWithSharedKeyCredential(address, credential, options)
	case signature != "":
		if _, own := azureService(nil); own.Scheme != service.Scheme || !strings.EqualFold(own.Host, service.Host) {
			return nil, errors.New("the URL cannot name another service than the environment does: AZURE_STORAGE_SAS_TOKEN would be sent there")
		}
		return container.NewClientWithNoCredential(address+"?"+signature, options)
	case service.Scheme != "https":
		return nil, fmt.Errorf("%s is not authenticated with a token, which anyone on the way could read; use https", service)
	}
	credential, err := findAzureCredential(options.Transport)
	if err != nil {
		return nil, err
	}
	return container.NewClient(address, credential, options)
}

// azureService returns the name and the URL of the storage account. Parameters take precedence over the environment.
// gocloud's NewServiceURL would refuse a CDN's domain, and an emulator on another host.
func azureService(query url.Values) (account string, service *url.URL) {
	setting := func(parameter, variable string) string {
		if query.Has(parameter) {
			return query.Get(parameter)
		}
		return os.Getenv("AZURE_STORAGE_" + variable)
	}
	account = setting("storage_account", "ACCOUNT")
	host := cmp.Or(setting("domain", "DOMAIN"), "blob.core.windows.net")
	service = &url.URL{Scheme: cmp.Or(setting("protocol", "PROTOCOL"), "https"), Host: host, Path: "/"}
	switch {
	case isTrue(setting("localemu", "IS_LOCAL_EMULATOR")), strings.HasPrefix(host, "127.0.0.1"), strings.HasPrefix(host, "localhost"):
		service.Path += account
	case !isTrue(setting("cdn", "IS_CDN")):
		service.Host = account + "." + host
	}
	return account, service
}

// azureKeys is the policy that restores the keys of requests.
type azureKeys struct{}

func (azureKeys) Do(r *policy.Request) (*http.Response, error) {
	restoreKeys(r.Raw().URL, "%2F")
	return r.Next()
}

// azureRetryable is the library's rule, except that it does not wait again for a silent server.
func azureRetryable(answer *http.Response, err error) bool {
	if err != nil {
		return !errors.Is(err, outgoing.ErrSilent)
	}
	return slices.Contains([]int{408, 429, 500, 502, 503, 504}, answer.StatusCode)
}

// sendAzureChecksums makes Azure verify each block of an upload. The other libraries send checksums by default.
func sendAzureChecksums(as func(any) bool) {
	if options := new(blockblob.UploadStreamOptions); as(&options) {
		options.TransactionalValidation = azblob.TransferValidationTypeComputeCRC64()
	}
}

// listAzureMetadata requests the metadata that isAzureFolder needs.
func listAzureMetadata(as func(any) bool) error {
	if options := new(container.ListBlobsHierarchyOptions); as(&options) {
		options.Include.Metadata = true
	}
	return nil
}

// isAzureFolder reports whether o is a folder of a hierarchical namespace. Azure lists it as a blob, but does not delete
// it as one.
func isAzureFolder(o *gocloud.ListObject) bool {
	var item container.BlobItem
	o.As(&item)
	for name, value := range item.Metadata {
		if strings.EqualFold(name, "hdi_isfolder") {
			return value != nil && isTrue(*value)
		}
	}
	return false
}

// azureRefusal returns the answer of Azure in an error, or nil.
func azureRefusal(err error) *outgoing.StatusError {
	answer, ok := errors.AsType[*azcore.ResponseError](err)
	if !ok {
		return nil
	}
	refusal := &outgoing.StatusError{Status: answer.StatusCode, Code: answer.ErrorCode, ID: answer.RawResponse.Header.Get("X-Ms-Request-Id")}
	var said struct{ Message string }
	if body, err := runtime.Payload(answer.RawResponse); err == nil && xml.Unmarshal(body, &said) == nil {
		refusal.Message = said.Message
	}
	return refusal
}
