package s3

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/awstest"
)

func TestExpiredCredentialsAreRenewed(t *testing.T) {
	awstest.Temporary(t, time.Hour)
	bucket := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if awstest.KeyOf(r) != "temporary2" {
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprint(w, "<Error><Code>ExpiredToken</Code></Error>")
		}
	}))
	defer bucket.Close()
	if err := openURL(t, "s3://bucket?region=eu-west-1&endpoint="+bucket.URL).WriteAll(t.Context(), "a", []byte("text")); err != nil {
		t.Error(err)
	}
}
