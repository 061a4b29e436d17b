package cloudauth

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/lanternist/lanternist/test/awstest"
)

func TestRequestForCredentialsKeepsNoConnection(t *testing.T) {
	awstest.Static(t)
	closes := make(chan bool, 10)
	sts := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		closes <- r.Close
		w.WriteHeader(http.StatusForbidden)
	}))
	defer sts.Close()
	t.Setenv("AWS_ENDPOINT_URL_STS", sts.URL)
	cfg, err := LoadAWS(t.Context(), AWSOptions{Region: "eu-west-1", Role: "arn:aws:iam::123456789012:role/relay"})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := cfg.Credentials.Retrieve(t.Context()); err == nil || len(closes) == 0 || !<-closes {
		t.Errorf("error %v; want a refused request that closes its connection", err)
	}
}
