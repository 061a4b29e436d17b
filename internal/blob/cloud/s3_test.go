package cloud

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/test/awstest"
	"github.com/lanternist/lanternist/test/blobtest"
)

// fakeS3 returns a fake of S3 that checks signatures and returns short pages.
func fakeS3(t *testing.T) (*httptest.Server, *s3mem.Backend) {
	backend := s3mem.New()
	if err := backend.CreateBucket("bucket"); err != nil {
		t.Fatal(err)
	}
	fake := gofakes3.New(backend).Server()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := verify(r); err != nil && r.URL.RawQuery != "uploads" { // the test itself lists the uploads
			w.WriteHeader(http.StatusForbidden)
			fmt.Fprintf(w, "<Error><Code>SignatureDoesNotMatch</Code><Message>%s</Message></Error>", err)
			return
		}
		if r.URL.Query().Has("list-type") {
			r.URL.RawQuery = "max-keys=2&" + r.URL.RawQuery
		}
		if _, err := backend.HeadObject("bucket", strings.TrimPrefix(r.URL.Path, "/bucket/")); err == nil && r.Method == http.MethodPost && r.Header.Get("If-None-Match") == "*" {
			// The fake ignores the condition of an upload in parts.
			w.WriteHeader(http.StatusPreconditionFailed)
			fmt.Fprint(w, "<Error><Code>PreconditionFailed</Code></Error>")
			return
		}
		fake.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return server, backend
}

// verify checks the signature as the documentation of AWS Signature Version 4 describes it.
func verify(r *http.Request) error {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return err
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	fields := strings.FieldsFunc(r.Header.Get("Authorization"), func(c rune) bool { return strings.ContainsRune(" ,=", c) })
	if len(fields) != 7 || fields[0] != "AWS4-HMAC-SHA256" {
		return fmt.Errorf("authorization %q", fields)
	}
	scope, names, got := fields[2][strings.Index(fields[2], "/")+1:], fields[4], fields[6]
	sum := sha256.Sum256(body)
	if hash := hex.EncodeToString(sum[:]); r.Header.Get("X-Amz-Content-Sha256") != hash {
		return fmt.Errorf("the body has hash %s", hash)
	}
	query := []string{}
	for name, values := range r.URL.Query() {
		query = append(query, strings.ReplaceAll(url.QueryEscape(name)+"="+url.QueryEscape(values[0]), "+", "%20"))
	}
	slices.Sort(query)
	segments := strings.Split(r.URL.Path, "/")
	for i, s := range segments {
		segments[i] = strings.ReplaceAll(url.QueryEscape(s), "+", "%20")
	}
	text := r.Method + "\n" + strings.Join(segments, "/") + "\n" + strings.Join(query, "&") + "\n"
	for name := range strings.SplitSeq(names, ";") {
		value := r.Header.Get(name)
		switch name {
		case "host":
			value = r.Host
		case "content-length":
			value = fmt.Sprint(r.ContentLength)
		}
		text += name + ":" + value + "\n"
	}
	text += "\n" + names + "\n" + hex.EncodeToString(sum[:])
	canonical := sha256.Sum256([]byte(text))
	key := []byte("AWS4secret")
	for part := range strings.SplitSeq(scope, "/") {
		key = mac(key, part)
	}
	want := hex.EncodeToString(mac(key, "AWS4-HMAC-SHA256\n"+r.Header.Get("X-Amz-Date")+"\n"+scope+"\n"+hex.EncodeToString(canonical[:])))
	if got != want {
		return errors.New("signature of " + text)
	}
	return nil
}

func mac(key []byte, text string) []byte {
	h := hmac.New(sha256.New, key)
	h.Write([]byte(text))
	return h.Sum(nil)
}

func TestS3(t *testing.T) {
	isolate(t)
	server, backend := fakeS3(t)
	address := "s3://bucket?region=eu-west-1&endpoint=" + url.QueryEscape(server.URL)
	blobtest.Run(t, openURL(t, address))
	t.Run("no parts are left", func(t *testing.T) {
		uploads := httptest.NewRecorder()
		server.Config.Handler.ServeHTTP(uploads, httptest.NewRequest(http.MethodGet, "/bucket?uploads", nil))
		if text := uploads.Body.String(); !strings.Contains(text, "<ListMultipartUploadsResult") || strings.Contains(text, "<Upload>") {
			t.Error(text)
		}
	})
	t.Run("names", func(t *testing.T) {
		checkObjectNames(t, address, func() (names []string) {
			all, err := backend.ListBucket("bucket", nil, gofakes3.ListBucketPage{})
			must(t, err)
			for _, o := range all.Contents {
				names = append(names, o.Key)
			}
			return names
		})
	})
}

func TestListHasSeveralPages(t *testing.T) {
	isolate(t)
	backend := s3mem.New()
	must(t, backend.CreateBucket("bucket"))
	var want []string
	for i := range 2*pageSize + 1 {
		want = append(want, fmt.Sprintf("%04d", i))
		_, err := backend.PutObject("bucket", want[i], nil, strings.NewReader(""), 0, nil)
		must(t, err)
	}
	b := openHandled(t, clouds["s3"], gofakes3.New(backend).Server().ServeHTTP)
	if got := listKeys(t, b, blob.ListOptions{}); !slices.Equal(got, want) {
		t.Errorf("listed %d keys, want %d", len(got), len(want))
	}
}

// TestProfile reads the region, the endpoint and the keys of a profile.
func TestProfile(t *testing.T) {
	isolate(t)
	server, _ := fakeS3(t)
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

func TestPathIsThePrefix(t *testing.T) {
	isolate(t)
	server, _ := fakeS3(t)
	query := "?endpoint=" + server.URL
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

func TestS3Headers(t *testing.T) {
	isolate(t)
	for parameters, want := range map[string]map[string]string{
		"":                {"X-Amz-Checksum-Crc32": "O4unxw==", "X-Amz-Server-Side-Encryption": ""},
		"&anonymous=true": {"Authorization": ""},
		"&request_checksum_calculation=when_required": {"X-Amz-Checksum-Crc32": "", "X-Amz-Trailer": ""},
		"&ssetype=AWS:KMS&kmskeyid=k":                 {"X-Amz-Server-Side-Encryption": "aws:kms", "X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id": "k"},
	} {
		r, err := firstRequest(t, clouds["s3"]+parameters, writing("a"))
		must(t, err)
		for name, value := range want {
			if got := r.Header.Get(name); got != value {
				t.Errorf("%s: %s is %q, want %q", parameters, name, got, value)
			}
		}
	}
}

func TestCABundle(t *testing.T) {
	isolate(t)
	server := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	file := filepath.Join(t.TempDir(), "ca.pem")
	must(t, os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600))
	t.Setenv("AWS_CA_BUNDLE", file)
	must(t, writing("a")(openURL(t, "s3://bucket?endpoint="+server.URL)))
}

func TestErrorNamesTheRegion(t *testing.T) {
	isolate(t)
	err := listing("")(openHandled(t, clouds["s3"], func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Amz-Bucket-Region", "eu-north-1")
		refuse(w, r, "s3", http.StatusMovedPermanently, "PermanentRedirect")
	}))
	if err == nil || !strings.Contains(err.Error(), "The bucket is in region eu-north-1.") {
		t.Error(err)
	}
}

// TestRefusedRoleIsNoAnswerOfTheBucket guards against taking the status of another service for that of the object.
func TestRefusedRoleIsNoAnswerOfTheBucket(t *testing.T) {
	roles := httptest.NewServer(http.NotFoundHandler())
	defer roles.Close()
	isolate(t, "AWS_ENDPOINT_URL_STS="+roles.URL)
	_, err := firstRequest(t, clouds["s3"]+"&region=eu-west-1&role=arn:aws:iam::1:role/archive", reading("a"))
	if err == nil || errors.Is(err, blob.ErrNotFound) || !strings.Contains(err.Error(), "AssumeRole") {
		t.Error(err)
	}
}

// inParts returns a handler for an upload in parts. end answers the requests that complete or abort it.
func inParts(end http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		switch {
		case r.URL.Query().Has("uploads"):
			fmt.Fprint(w, "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>")
		case r.Method != http.MethodPut:
			end(w, r)
		}
	}
}

func TestErrorWithStatus200(t *testing.T) {
	isolate(t)
	synctest.Test(t, func(t *testing.T) {
		for failures, succeeds := range map[int32]bool{1: true, attempts: false} {
			var requests atomic.Int32
			err := openHandled(t, clouds["s3"], inParts(func(w http.ResponseWriter, r *http.Request) {
				if r.Method == http.MethodPost && requests.Add(1) <= failures {
					fmt.Fprint(w, "\n <Error><Code>InternalError</Code></Error>")
				} else {
					fmt.Fprint(w, "<CompleteMultipartUploadResult></CompleteMultipartUploadResult>")
				}
			})).WriteAll(t.Context(), "a", make([]byte, 17<<20))
			if (err == nil) != succeeds || err != nil && !strings.Contains(err.Error(), "InternalError") {
				t.Errorf("%d failures: %v", failures, err)
			}
		}
	})
}

func TestConflictingWriteIsSentAgain(t *testing.T) {
	isolate(t)
	synctest.Test(t, func(t *testing.T) {
		var requests atomic.Int32
		must(t, writing("a")(openHandled(t, clouds["s3"], func(w http.ResponseWriter, r *http.Request) {
			if requests.Add(1) == 1 {
				refuse(w, r, "s3", http.StatusConflict, "ConditionalRequestConflict")
			}
		})))
	})
}

func TestPartsThatCannotBeRemoved(t *testing.T) {
	isolate(t)
	b := openHandled(t, clouds["s3"], inParts(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodDelete {
			refuse(w, r, "s3", http.StatusForbidden, "AccessDenied")
		} else {
			refuse(w, r, "s3", http.StatusPreconditionFailed, "PreconditionFailed")
		}
	}))
	begin := func() blob.Writer {
		w, err := b.NewWriter(t.Context(), "a", true)
		must(t, err)
		_, err = w.Write(make([]byte, 20<<20))
		must(t, err)
		return w
	}
	if err := begin().Close(); !errors.Is(err, blob.ErrExists) {
		t.Errorf("close: %v", err)
	}
	if err := begin().Abort(); err == nil || !strings.Contains(err.Error(), "were not removed") {
		t.Errorf("abort: %v", err)
	}
}
