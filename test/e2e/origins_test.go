package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

// wantPage checks whether the daemon lets a web page of an origin read its answers.
func (in *installation) wantPage(origin string, allowed bool) {
	in.t.Helper()
	request, err := http.NewRequestWithContext(in.t.Context(), http.MethodGet, in.base+"/v1/views", nil)
	check(in.t, err)
	request.Header.Set("Origin", origin)
	response, err := client.Do(request)
	check(in.t, err)
	defer response.Body.Close()
	if got := response.Header.Get("Access-Control-Allow-Origin"); (got == origin) != allowed {
		in.t.Errorf("%s answers a page of %s with the origin %q", in.base, origin, got)
	}
}

func TestOriginsAndIssuersOfAChangedFile(t *testing.T) {
	testplan.Subject(t, "views/access")
	t.Parallel()
	const page, pattern = "https://acme.app.example", `cors: ["https://*.app.example"], `
	in := startInvoices(t)
	in.wantPage(page, false)
	in.edit("http: {", "http: {"+pattern)
	in.want(t, 0, "The change is in force", "apply")
	in.wantPage(page, true)
	in.edit(pattern, "")
	in.want(t, 0, "http.cors", "apply")
	in.wantPage(page, false)

	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "{}") }))
	defer provider.Close()
	in.edit("shop: {", fmt.Sprintf("shop: {jwks: %q, ", provider.URL))
	in.want(t, 0, "access.issuers.shop.jwks: its JWTs cannot be verified", "check")
	in.daemon.stop()
}
