package search

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/awstest"
)

func TestExpiredCredentialsAreRenewed(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, err := io.ReadAll(r.Body); err != nil || !strings.Contains(string(body), "ids") {
			t.Errorf("body %q, %v", body, err)
		}
		if awstest.KeyOf(r) != "temporary2" {
			w.WriteHeader(http.StatusForbidden)
			fmt.Fprint(w, `{"message":"The security token included in the request is expired"}`)
			return
		}
		w.Header().Set("X-Elastic-Product", "Elasticsearch")
		fmt.Fprint(w, "{}")
	}))
	defer server.Close()
	request := func() error {
		sender, err := signed(server.Client().Transport, "eu-west-1")
		if err != nil {
			return err
		}
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, server.URL+"/_mget", strings.NewReader(`{"ids":[]}`))
		if err != nil {
			return err
		}
		answer, err := sender.RoundTrip(r)
		if err != nil {
			return err
		}
		body, err := io.ReadAll(answer.Body)
		if answer.StatusCode != http.StatusOK {
			err = classify(newStatusError(answer.StatusCode, answer.Header, body))
		}
		return errors.Join(err, answer.Body.Close())
	}
	awstest.Temporary(t, time.Hour)
	if err := request(); err != nil {
		t.Error(err)
	}
	awstest.Static(t)
	if err := request(); sink.Class(err) != sink.Fatal || !strings.Contains(err.Error(), "is expired") {
		t.Errorf("credentials that cannot be renewed: %v is %s, want a fatal error", err, sink.Class(err))
	}
}
