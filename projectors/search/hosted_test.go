package search

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// peek returns the body of a request, and leaves it to be read again.
func peek(t *testing.T, r *http.Request) []byte {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		t.Error(err)
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	return body
}

// hosted returns a client of a service that refuses requests with some settings. refusal returns the reason, or "".
func hosted(t *testing.T, health bool, refusal func(settings object, body string) string) *Client {
	return proxy(t, func(w http.ResponseWriter, r *http.Request) bool {
		if !health && strings.HasPrefix(r.URL.Path, "/_cluster/") {
			answer(w, http.StatusGone, object{"error": object{"type": "api_not_available_exception", "reason": "not available"}})
			return true
		}
		body := peek(t, r)
		var settings object
		if json.Unmarshal(body, &settings) != nil {
			return false
		}
		for _, name := range []string{"template", "settings"} {
			if inner, ok := settings[name].(object); ok {
				settings = inner
			}
		}
		reason := refusal(settings, string(body))
		if reason != "" {
			answer(w, http.StatusBadRequest, object{"error": object{"type": "illegal_argument_exception", "reason": reason}})
		}
		return reason != ""
	})
}

// build checks, fills and promotes a view, and returns the settings of its index.
func build(t *testing.T, c *Client, name string, own object, fields ...views.Field) object {
	t.Helper()
	s := newStore(c, name, append(fields, orderFields()...), &views.SearchOptions{Settings: own})
	if err := s.Check(t.Context()); err != nil {
		t.Fatal(err)
	}
	put(t, created(t, s, 1), 1, many(3)...)
	if err := s.Prepare(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	if err := s.Promote(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	if total := found(t, s, query.Query{}).Total; total != 3 {
		t.Errorf("%d documents", total)
	}
	var indices map[string]struct{ Settings object }
	index := s.names.generation(1).index
	if err := c.Do(t.Context(), http.MethodGet, "/"+index+"/_settings", map[string][]string{"flat_settings": {"true"}}, nil, &indices); err != nil {
		t.Fatal(err)
	}
	return indices[index].Settings
}

func TestClusterWithThreeZones(t *testing.T) {
	t.Parallel()
	c := hosted(t, true, func(settings object, _ string) string {
		if settings["index.auto_expand_replicas"] == "0-1" {
			return "Validation Failed: 1: expected max cap on auto expand to be a multiple of total awareness attributes [3];"
		}
		if n, ok := settings["index.number_of_replicas"].(float64); ok && int(n+1)%3 != 0 {
			return "Validation Failed: 1: expected total copies needs to be a multiple of total awareness attributes [3];"
		}
		return ""
	})
	if got := build(t, c, "plain", nil)["index.number_of_replicas"]; got != "2" {
		t.Errorf("%v replicas, want 2", got)
	}
	if got := build(t, c, "own", object{"number_of_replicas": 5})["index.number_of_replicas"]; got != "5" {
		t.Errorf("%v replicas, want the view's 5", got)
	}
	wrong := newStore(c, "wrong", orderFields(), &views.SearchOptions{Settings: object{"number_of_replicas": 1}})
	if _, err := wrong.Create(t.Context(), sink.Info{Number: 1}); err == nil || !strings.Contains(err.Error(), "multiple of") {
		t.Errorf("the view's own number is refused with %v", err)
	}
	err := c.PutTemplate(t.Context(), c.Index("events"), object{
		"index_patterns": []string{c.Index("events-*")},
		"template":       object{"settings": object{"index.auto_expand_replicas": "0-1"}},
	})
	if err != nil {
		t.Error(err)
	}
}

func TestElasticServerless(t *testing.T) {
	t.Parallel()
	c := hosted(t, false, func(settings object, _ string) string {
		refused := slices.DeleteFunc(slices.Sorted(maps.Keys(settings)), func(name string) bool {
			return !strings.HasPrefix(name, "index.") || name == "index.refresh_interval"
		})
		if len(refused) > 0 {
			return "Settings [" + strings.Join(refused, ",") + "] are not available when running in serverless mode"
		}
		if settings["index.refresh_interval"] == fillingRefresh {
			return "index setting [index.refresh_interval=2s] should be either -1 or equal to or greater than 5s"
		}
		return ""
	})
	if err := c.Ping(t.Context()); err != nil {
		t.Error(err)
	}
	build(t, c, "plain", nil)
	wrong := newStore(c, "wrong", orderFields(), &views.SearchOptions{Settings: object{"number_of_shards": 2}})
	if err := wrong.Check(t.Context()); err == nil || !strings.Contains(err.Error(), "[index.number_of_shards]") {
		t.Errorf("the view's own setting is refused with %v", err)
	}
}

func TestServerWithStrictBooleans(t *testing.T) {
	t.Parallel()
	c := hosted(t, true, func(_ object, body string) string {
		if strings.Contains(body, `"ignore_malformed":true,"type":"boolean"`) {
			return "unknown parameter [ignore_malformed] on mapper [open] of type [boolean]"
		}
		return ""
	})
	build(t, c, "plain", nil, scalar("open", "open", row.String, "text", "boolean"))
}

// domain answers as OpenSearch in compatibility mode does. admit may refuse a request with a message.
func domain(t *testing.T, lucene string, admit func(r *http.Request) (refusal string)) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		reply := object{
			"status": "green", "tagline": "The OpenSearch Project: https://opensearch.org/",
			"version": object{"number": "7.10.2", "lucene_version": lucene},
		}
		if refusal := admit(r); refusal != "" {
			w.WriteHeader(http.StatusForbidden)
			reply = object{"Message": refusal}
		}
		_ = json.NewEncoder(w).Encode(reply)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func TestOpenSearchInCompatibilityMode(t *testing.T) {
	anyone := func(*http.Request) string { return "" }
	c := clientOf(t, Config{URLs: []string{domain(t, "9.12.1", anyone)}})
	if err := c.Ping(t.Context()); err != nil || !c.product.Load().openSearch {
		t.Errorf("OpenSearch 2: %v", err)
	}
	err := clientOf(t, Config{URLs: []string{domain(t, "8.10.1", anyone)}}).Ping(t.Context())
	if err == nil || !strings.Contains(err.Error(), "OpenSearch with Lucene 8.10.1") {
		t.Errorf("OpenSearch 1: %v", err)
	}
}

// verifySignature signs a request again, as it has arrived, and returns a refusal if the signature differs.
func verifySignature(t *testing.T, r *http.Request, credentials aws.Credentials) string {
	_, rest, _ := strings.Cut(r.Header.Get("Authorization"), "SignedHeaders=")
	names, _, isSigned := strings.Cut(rest, ",")
	at, err := time.Parse("20060102T150405Z", r.Header.Get("X-Amz-Date"))
	if !isSigned || err != nil {
		return "User: anonymous is not authorized to perform: es:ESHttpGet"
	}
	again := r.Clone(r.Context())
	again.URL.Host, again.Header = r.Host, http.Header{}
	for name := range strings.SplitSeq(names, ";") {
		if name != "host" && name != "content-length" {
			again.Header.Set(name, r.Header.Get(name))
		}
	}
	sum := sha256.Sum256(peek(t, r))
	err = v4.NewSigner().SignHTTP(r.Context(), credentials, again, hex.EncodeToString(sum[:]), "es", "eu-west-1", at)
	if err != nil || again.Header.Get("Authorization") != r.Header.Get("Authorization") {
		return fmt.Sprintf("The request signature does not match.\n\nx-amz-security-token:%s", credentials.SessionToken)
	}
	return ""
}

func TestSignedRequests(t *testing.T) {
	credentials := aws.Credentials{AccessKeyID: "AKIDEXAMPLE", SecretAccessKey: "secret", SessionToken: "SESSION"}
	for name, value := range map[string]string{
		"AWS_ACCESS_KEY_ID": credentials.AccessKeyID, "AWS_SECRET_ACCESS_KEY": credentials.SecretAccessKey,
		"AWS_SESSION_TOKEN": credentials.SessionToken, "AWS_EC2_METADATA_DISABLED": "true", "AWS_PROFILE": "",
		"AWS_CONFIG_FILE": os.DevNull, "AWS_SHARED_CREDENTIALS_FILE": os.DevNull,
	} {
		t.Setenv(name, value)
	}
	urls := []string{domain(t, "9.12.1", func(r *http.Request) string { return verifySignature(t, r, credentials) })}
	for _, compress := range []bool{false, true} {
		c := clientOf(t, Config{URLs: urls, AWSRegion: "eu-west-1", Compress: compress})
		if err := c.Ping(t.Context()); err != nil {
			t.Error(err)
		}
		if err := c.Do(t.Context(), http.MethodPost, "/a-g*,b/_mget", map[string][]string{"keep_alive": {"1 m"}}, object{"ids": []string{"é"}}, nil); err != nil {
			t.Error(err)
		}
	}
	for region, want := range map[string]string{"": "anonymous is not authorized", "us-east-1": "signature does not match"} {
		err := clientOf(t, Config{URLs: urls, AWSRegion: region}).Ping(t.Context())
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "SESSION") ||
			!strings.Contains(sink.Hint(err), "aws_region") {
			t.Errorf("region %q: %v, with the hint %q", region, err, sink.Hint(err))
		}
	}
}

func TestConfigurationsForAWS(t *testing.T) {
	for want, cfg := range map[string]Config{
		"want a region":         {AWSRegion: "Ireland"},
		"remove one of them":    {AWSRegion: "eu-west-1", URLs: []string{"https://user:pw@search.example"}},
		"OpenSearch Serverless": {URLs: []string{"https://example.eu-west-1.aoss.amazonaws.com"}},
	} {
		if err := cfg.withDefaults().validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
