package s3

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/blob"
)

// TestProfile reads the region, the endpoint and the keys of a profile.
func TestProfile(t *testing.T) {
	isolate(t)
	server := service(t)
	dir := t.TempDir()
	for name, text := range map[string]string{
		"CONFIG":             "[profile archive]\nregion = eu-north-1\nservices = local\n[services local]\ns3 =\n  endpoint_url = " + server.URL + "\n",
		"SHARED_CREDENTIALS": "[archive]\naws_access_key_id = other\naws_secret_access_key = secret\n",
	} {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		t.Setenv("AWS_"+name+"_FILE", path)
	}
	t.Setenv("AWS_ACCESS_KEY_ID", "")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "")
	b := openURL(t, "s3://bucket?profile=archive")
	if err := b.WriteAll(t.Context(), "a", []byte("text")); err != nil {
		t.Error(err)
	}
}

// TestRole signs requests with the keys of an assumed role.
func TestRole(t *testing.T) {
	isolate(t)
	roles := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("Action") != "AssumeRole" || r.FormValue("RoleArn") != "arn:aws:iam::1:role/archive" {
			t.Errorf("request %v", r.Form)
		}
		fmt.Fprintf(w, `<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>assumed</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>`+
			`<SessionToken>token</SessionToken><Expiration>%s</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>`, time.Now().Add(time.Hour).UTC().Format(time.RFC3339))
	}))
	defer roles.Close()
	t.Setenv("AWS_ENDPOINT_URL_STS", roles.URL)
	bucket := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := verify(r); err != nil || !strings.Contains(r.Header.Get("Authorization"), "Credential=assumed/") || r.Header.Get("X-Amz-Security-Token") != "token" {
			t.Errorf("%v, header %v", err, r.Header)
		}
	}))
	defer bucket.Close()
	b := openURL(t, "s3://bucket?region=eu-west-1&role=arn:aws:iam::1:role/archive&endpoint="+bucket.URL)
	if err := b.WriteAll(t.Context(), "a", []byte("text")); err != nil {
		t.Error(err)
	}
}

// TestDirectoryBucket signs requests with the keys of a session.
func TestDirectoryBucket(t *testing.T) {
	isolate(t)
	sessions := 0
	bucket := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		err := verify(r)
		if r.URL.Query().Has("session") {
			sessions++
			fmt.Fprintf(w, `<CreateSessionResult><Credentials><SessionToken>token</SessionToken><SecretAccessKey>secret</SecretAccessKey><AccessKeyId>session</AccessKeyId>`+
				`<Expiration>%s</Expiration></Credentials></CreateSessionResult>`, time.Now().Add(5*time.Minute).UTC().Format(time.RFC3339))
		} else if r.Header.Get("X-Amz-S3session-Token") != "token" || !strings.Contains(r.Header.Get("Authorization"), "Credential=session/") {
			t.Errorf("header %v", r.Header)
		}
		if err != nil || !strings.Contains(r.Header.Get("Authorization"), "/us-east-1/s3express/aws4_request") {
			t.Errorf("%v, header %v", err, r.Header)
		}
	}))
	defer bucket.Close()
	b := openURL(t, "s3://b--use1-az4--x-s3?region=us-east-1&endpoint="+bucket.URL)
	for range 2 {
		if err := b.WriteAll(t.Context(), "a", []byte("text")); err != nil {
			t.Error(err)
		}
	}
	if sessions != 1 {
		t.Errorf("%d sessions, want 1", sessions)
	}
}

func TestNoRegion(t *testing.T) {
	isolate(t)
	if _, err := blob.Open(t.Context(), &url.URL{Scheme: "s3", Host: "bucket"}); err == nil || !strings.Contains(err.Error(), "?region=") {
		t.Errorf("opened without a region: %v", err)
	}
}

func TestCopyInDirectoryBucketUsesNoSession(t *testing.T) {
	isolate(t)
	bucket := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		signature := r.Header.Get("Authorization")
		if err := verify(r); err != nil || r.Header.Get(copySource) == "" || r.Header.Get("X-Amz-S3session-Token") != "" ||
			!strings.Contains(signature, "Credential=key/") || !strings.Contains(signature, "/s3express/") {
			t.Errorf("%s %s: %v, header %v", r.Method, r.URL, err, r.Header)
		}
		fmt.Fprint(w, "<CopyObjectResult></CopyObjectResult>")
	}))
	defer bucket.Close()
	if err := openURL(t, "s3://b--use1-az4--x-s3?region=us-east-1&endpoint="+bucket.URL).Copy(t.Context(), "b", "a"); err != nil {
		t.Error(err)
	}
}

func TestErrorWithStatus200(t *testing.T) {
	isolate(t)
	for code, retried := range map[string]bool{"InternalError": true, "AccessDenied": false} {
		var requests atomic.Int32
		bucket := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if requests.Add(1) == 1 {
				fmt.Fprintf(w, "\n <Error><Code>%s</Code></Error>", code)
			} else {
				fmt.Fprint(w, "<CopyObjectResult></CopyObjectResult>")
			}
		}))
		err := openURL(t, "s3://bucket?endpoint="+bucket.URL).Copy(t.Context(), "b", "a")
		bucket.Close()
		if (err == nil) != retried || (requests.Load() == 2) != retried || err != nil && !strings.Contains(err.Error(), code) {
			t.Errorf("%s: %v after %d requests", code, err, requests.Load())
		}
	}
}

func TestPathIsThePrefix(t *testing.T) {
	isolate(t)
	query := "?endpoint=" + service(t).URL
	root := openURL(t, "s3://bucket"+query)
	for address, key := range map[string]string{
		"s3://bucket/" + query: "a", "s3://bucket/prod/one" + query: "prod/one/a", "s3://bucket//two/" + query + "&prefix=x-": "two/x-a",
	} {
		if err := openURL(t, address).WriteAll(t.Context(), "a", []byte(address)); err != nil {
			t.Fatal(err)
		}
		if text, err := root.ReadAll(t.Context(), key); err != nil || string(text) != address {
			t.Errorf("%s: %s has %q, %v", address, key, text, err)
		}
	}
}
