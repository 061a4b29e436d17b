package route

import (
	"net/url"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/docpath"
)

func TestClientsAvoidTheRoutesOfAView(t *testing.T) {
	for _, patterns := range routeNeeds {
		for _, pattern := range patterns {
			name, ok := strings.CutPrefix(pattern, "GET /v1/views/{view}/")
			if ok && !strings.ContainsAny(name, "{/") && docpath.Of("v", name, url.Values{}) != "/v1/views/v/-" {
				t.Errorf("%s hides a document; add its name to package docpath, the console and the clients", pattern)
			}
		}
	}
}
