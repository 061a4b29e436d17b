package azure

import (
	"crypto/hmac"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/test/blobtest"
)

const (
	account = "someone"
	secret  = "c2VjcmV0IGtleQ=="
	sas     = "sv=2019-12-12&sp=rwdl&sig=a%2Bb%3D"
)

// fake imitates Azure Blob Storage. The account is part of the path.
type fake struct {
	objects *blob.Bucket
	allow   func(*http.Request) error

	mu     sync.Mutex
	blocks map[string][]byte // not committed, by key and name
	copies int               // copies that are still pending
}

type failure struct {
	status int
	code   string
}

func (f failure) Error() string { return f.code }

func (f *fake) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	err := f.allow(r)
	if err != nil {
		err = errors.Join(failure{http.StatusForbidden, "AuthenticationFailed"}, err)
	} else if key, ok := strings.CutPrefix(r.URL.Path, "/"+account+"/container/"); ok {
		err = f.object(w, r, key)
	} else if r.URL.Path == "/"+account+"/container" {
		err = f.list(w, r)
	} else {
		err = failure{http.StatusNotFound, "ContainerNotFound"}
	}
	if err == nil {
		return
	}
	var said failure
	switch {
	case errors.As(err, &said):
	case errors.Is(err, blob.ErrNotFound):
		said = failure{http.StatusNotFound, "BlobNotFound"}
	case errors.Is(err, blob.ErrExists):
		said = failure{http.StatusConflict, "BlobAlreadyExists"}
	default:
		said = failure{http.StatusBadRequest, "InvalidInput"}
	}
	w.Header().Set("X-Ms-Error-Code", said.code)
	w.WriteHeader(said.status)
	if r.Method != http.MethodHead {
		fmt.Fprintf(w, "\xef\xbb\xbf<?xml version=\"1.0\" encoding=\"utf-8\"?><Error><Code>%s</Code><Message>%s</Message></Error>", said.code, url.QueryEscape(err.Error()))
	}
}

func (f *fake) object(w http.ResponseWriter, r *http.Request, key string) error {
	ctx, query := r.Context(), r.URL.Query()
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return err
	}
	if sum := md5.Sum(body); len(body) > 0 && r.Header.Get("Content-MD5") != base64.StdEncoding.EncodeToString(sum[:]) {
		return failure{http.StatusBadRequest, "Md5Mismatch"}
	}
	switch {
	case r.Method == http.MethodHead || r.Method == http.MethodGet:
		a, err := f.objects.Attributes(ctx, key)
		if err != nil {
			return err
		}
		content, err := f.objects.ReadAll(ctx, key)
		if err != nil {
			return err
		}
		f.mu.Lock()
		f.copies--
		w.Header().Set("X-Ms-Copy-Status", map[bool]string{true: "pending", false: "success"}[f.copies > 0])
		f.mu.Unlock()
		w.Header().Set("ETag", `"`+strconv.FormatInt(a.ModTime.UnixNano(), 16)+`"`)
		http.ServeContent(w, r, "", a.ModTime, strings.NewReader(string(content)))
		return nil
	case r.Method == http.MethodDelete:
		w.WriteHeader(http.StatusAccepted)
		return f.objects.Delete(ctx, key)
	case r.Header.Get("X-Ms-Copy-Source") != "":
		from, err := url.Parse(r.Header.Get("X-Ms-Copy-Source"))
		if err != nil {
			return err
		}
		if err := f.objects.Copy(ctx, key, strings.TrimPrefix(from.Path, "/"+account+"/container/")); err != nil {
			return err
		}
		f.mu.Lock()
		f.copies = 3
		f.mu.Unlock()
		w.Header().Set("X-Ms-Copy-Status", "pending")
		w.WriteHeader(http.StatusAccepted)
		return nil
	case query.Get("comp") == "block":
		f.mu.Lock()
		defer f.mu.Unlock()
		f.blocks[key+"\n"+query.Get("blockid")] = body
		w.WriteHeader(http.StatusCreated)
		return nil
	case query.Get("comp") == "blocklist":
		var list struct{ Latest []string }
		if err := xml.Unmarshal(body, &list); err != nil {
			return err
		}
		body = nil
		f.mu.Lock()
		defer f.mu.Unlock()
		for _, name := range list.Latest {
			block, ok := f.blocks[key+"\n"+name]
			if !ok {
				return failure{http.StatusBadRequest, "InvalidBlockList"}
			}
			body = append(body, block...)
		}
	case r.Header.Get("X-Ms-Blob-Type") != "BlockBlob":
		return failure{http.StatusBadRequest, "MissingRequiredHeader"}
	}
	out, err := f.objects.NewWriter(ctx, key, r.Header.Get("If-None-Match") == "*")
	if err != nil {
		return err
	}
	if _, err := out.Write(body); err != nil {
		return err
	}
	if err := out.Close(); err != nil {
		return err
	}
	w.WriteHeader(http.StatusCreated)
	return nil
}

// list returns pages of two entries.
func (f *fake) list(w http.ResponseWriter, r *http.Request) error {
	query := r.URL.Query()
	if query.Get("restype") != "container" || query.Get("comp") != "list" {
		return failure{http.StatusBadRequest, "InvalidQueryParameterValue"}
	}
	it := f.objects.List(&blob.ListOptions{Prefix: query.Get("prefix"), Delimiter: query.Get("delimiter")})
	fmt.Fprint(w, "\xef\xbb\xbf<?xml version=\"1.0\" encoding=\"utf-8\"?><EnumerationResults><Blobs>")
	next := ""
	for n := 0; ; {
		o, err := it.Next(r.Context())
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		if o.Key <= query.Get("marker") {
			continue
		}
		name := new(strings.Builder)
		if err := xml.EscapeText(name, []byte(o.Key)); err != nil {
			return err
		}
		if o.IsDir {
			fmt.Fprintf(w, "<BlobPrefix><Name>%s</Name></BlobPrefix>", name)
		} else {
			fmt.Fprintf(w, "<Blob><Name>%s</Name><Properties><Last-Modified>%s</Last-Modified><Content-Length>%d</Content-Length></Properties></Blob>",
				name, o.ModTime.UTC().Format(http.TimeFormat), o.Size)
		}
		if n++; n == 2 {
			next = o.Key
			break
		}
	}
	fmt.Fprint(w, "</Blobs><NextMarker>")
	if err := xml.EscapeText(w, []byte(next)); err != nil {
		return err
	}
	_, err := fmt.Fprint(w, "</NextMarker></EnumerationResults>")
	return err
}

// signed checks the signature as the service's documentation describes it under "Authorize with Shared Key".
func signed(r *http.Request) error {
	h, length := r.Header, ""
	if r.ContentLength > 0 {
		length = strconv.FormatInt(r.ContentLength, 10)
	}
	text := r.Method + "\n" + h.Get("Content-Encoding") + "\n" + h.Get("Content-Language") + "\n" + length + "\n" + h.Get("Content-MD5") + "\n" +
		h.Get("Content-Type") + "\n\n" + h.Get("If-Modified-Since") + "\n" + h.Get("If-Match") + "\n" + h.Get("If-None-Match") + "\n" +
		h.Get("If-Unmodified-Since") + "\n" + h.Get("Range") + "\n"
	var own, query []string
	for name := range h {
		if lower := strings.ToLower(name); strings.HasPrefix(lower, "x-ms-") {
			own = append(own, lower+":"+h.Get(name)+"\n")
		}
	}
	for name, values := range r.URL.Query() {
		query = append(query, "\n"+name+":"+values[0])
	}
	slices.Sort(own)
	slices.Sort(query)
	path, _, _ := strings.Cut(r.RequestURI, "?")
	text += strings.Join(own, "") + "/" + account + path + strings.Join(query, "")
	key, err := base64.StdEncoding.DecodeString(secret)
	if err != nil {
		return err
	}
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(text))
	if want := "SharedKey " + account + ":" + base64.StdEncoding.EncodeToString(mac.Sum(nil)); h.Get("Authorization") != want {
		return fmt.Errorf("%q is signed %q, want %q", text, h.Get("Authorization"), want)
	}
	return nil
}

// serve starts a fake of the service, and clears the environment.
func serve(t *testing.T, allow func(*http.Request) error) *httptest.Server {
	for _, name := range []string{
		"ACCOUNT", "KEY", "SAS_TOKEN", "DOMAIN", "PROTOCOL", "IS_CDN", "IS_LOCAL_EMULATOR", "CONNECTION_STRING",
	} {
		t.Setenv("AZURE_STORAGE_"+name, "")
	}
	t.Setenv("AZURE_STORAGEBLOB_CONNECTIONSTRING", "")
	server := httptest.NewServer(&fake{objects: blob.NewMemory(), allow: allow, blocks: map[string][]byte{}})
	t.Cleanup(server.Close)
	return server
}

func openURL(t *testing.T, address string) *blob.Bucket {
	t.Helper()
	u, err := url.Parse(address)
	if err != nil {
		t.Fatal(err)
	}
	b, err := blob.Open(t.Context(), u)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := b.Close(); err != nil {
			t.Error(err)
		}
	})
	return b
}

func TestStore(t *testing.T) {
	server := serve(t, signed)
	t.Setenv("AZURE_STORAGE_ACCOUNT", account)
	t.Setenv("AZURE_STORAGE_KEY", secret)
	blobtest.Run(t, openURL(t, "azblob://container?protocol=http&domain="+server.Listener.Addr().String()))
}

func TestConnectionString(t *testing.T) {
	server := serve(t, signed)
	t.Setenv("AZURE_STORAGE_CONNECTION_STRING", "AccountName="+account+";AccountKey="+secret+";BlobEndpoint="+server.URL+"/"+account+";")
	readAndWrite(t, openURL(t, "azblob://container"))
}

// shared checks the shared access signature.
func shared(r *http.Request) error {
	if q := r.URL.Query(); q.Get("sig") != "a+b=" || q.Get("sp") != "rwdl" || r.Header.Get("Authorization") != "" || r.Header.Get("X-Ms-Version") == "" {
		return errors.New("no signature")
	}
	return nil
}

func TestSharedAccessSignature(t *testing.T) {
	server := serve(t, shared)
	t.Setenv("AZURE_STORAGE_ACCOUNT", account)
	t.Setenv("AZURE_STORAGE_SAS_TOKEN", sas)
	t.Setenv("AZURE_STORAGE_PROTOCOL", "http")
	t.Setenv("AZURE_STORAGE_DOMAIN", server.Listener.Addr().String())
	readAndWrite(t, openURL(t, "azblob://container"))
	if _, err := blob.Open(t.Context(), &url.URL{Scheme: "azblob", Host: "container", RawQuery: "domain=localhost:1"}); err == nil {
		t.Error("the URL sends the signature to another service")
	}
	t.Setenv("AZURE_STORAGE_SAS_TOKEN", "")
	t.Setenv("AZURE_STORAGE_ACCOUNT", "")
	t.Setenv("AZURE_STORAGE_CONNECTION_STRING", "SharedAccessSignature="+sas+";BlobEndpoint="+server.URL+"/"+account)
	readAndWrite(t, openURL(t, "azblob://container"))
}

func readAndWrite(t *testing.T, b *blob.Bucket) {
	t.Helper()
	if err := b.WriteAll(t.Context(), "a/b", []byte("text")); err != nil {
		t.Fatal(err)
	}
	if err := b.Copy(t.Context(), "a/c", "a/b"); err != nil {
		t.Fatal(err)
	}
	if text, err := b.ReadAll(t.Context(), "a/c"); err != nil || string(text) != "text" {
		t.Errorf("%q, %v", text, err)
	}
}
