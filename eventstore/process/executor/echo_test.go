package executor

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestReasonHasNoEchoedSecret(t *testing.T) {
	c := newClient(Service{URL: "http://bank.invalid", Headers: map[string]string{"Authorization": "Bearer old", "Version": "2"}})
	req := httptest.NewRequest(http.MethodPost, "http://app:hunter@bank.invalid/pay", nil)
	req.Header = http.Header{"Authorization": {"Bearer renewed"}, "Version": {"2"}}
	resp := &http.Response{Status: "401", StatusCode: http.StatusUnauthorized, Body: io.NopCloser(strings.NewReader("v2: bad renewed, hunter"))}
	if o := readOutcome(resp, &call{}, c.secretsOf(req)); o.reason != "401: v2: bad ****, ****" {
		t.Error(o.reason)
	}
}
