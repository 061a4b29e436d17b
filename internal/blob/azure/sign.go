package azure

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// version is the version of the service's protocol.
const version = "2019-12-12"

// dated adds the headers that every request needs.
func dated(r *http.Request, _ []byte) error {
	r.Header.Set("X-Ms-Date", time.Now().UTC().Format(http.TimeFormat))
	r.Header.Set("X-Ms-Version", version)
	return nil
}

// sharedKey signs requests with a key of the storage account.
type sharedKey struct {
	account string
	key     []byte
}

func (k sharedKey) sign(r *http.Request, body []byte) error {
	if err := dated(r, body); err != nil {
		return err
	}
	mac := hmac.New(sha256.New, k.key)
	mac.Write([]byte(k.text(r, len(body))))
	r.Header.Set("Authorization", "SharedKey "+k.account+":"+base64.StdEncoding.EncodeToString(mac.Sum(nil)))
	return nil
}

// text returns the text that the signature of a request covers.
func (k sharedKey) text(r *http.Request, length int) string {
	lines := []string{r.Method, r.Header.Get("Content-Encoding"), r.Header.Get("Content-Language"), ""}
	if length > 0 {
		lines[3] = strconv.Itoa(length)
	}
	for _, name := range []string{"Content-MD5", "Content-Type", "Date", "If-Modified-Since", "If-Match", "If-None-Match", "If-Unmodified-Since", "Range"} {
		lines = append(lines, r.Header.Get(name))
	}
	for _, name := range slices.Sorted(maps.Keys(r.Header)) {
		if lower := strings.ToLower(name); strings.HasPrefix(lower, "x-ms-") {
			lines = append(lines, lower+":"+strings.Join(r.Header[name], ","))
		}
	}
	lines = append(lines, "/"+k.account+r.URL.EscapedPath())
	query := r.URL.Query()
	for _, name := range slices.Sorted(maps.Keys(query)) {
		lines = append(lines, strings.ToLower(name)+":"+strings.Join(slices.Sorted(slices.Values(query[name])), ","))
	}
	return strings.Join(lines, "\n")
}
