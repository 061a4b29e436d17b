// Package console serves the files of the web console. They contain no data: the pages read everything from the public
// API, with the user's token. DESIGN.md describes the JavaScript.
package console

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"fmt"
	"io/fs"
	"net/http"
	"path"
	"strings"
	"time"
)

// Path is where the console is served.
const Path = "/ui/"

// settingsFile tells the page whether to ask for a token.
const settingsFile = "settings.json"

// policy lets the pages load only their own files, and run no inline script.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

//go:embed web
var web embed.FS

// contentTypes does not depend on the machine's table of types, because browsers refuse modules of a wrong type.
var contentTypes = map[string]string{
	".css": "text/css", ".html": "text/html", ".js": "text/javascript", ".json": "application/json", ".svg": "image/svg+xml", ".txt": "text/plain",
}

// Mux is what Register needs of an *http.ServeMux.
type Mux interface {
	HandleFunc(pattern string, handler func(http.ResponseWriter, *http.Request))
}

// Register adds the routes of the console to mux.
func Register(mux Mux, needsToken bool) {
	mux.HandleFunc("GET /ui", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Location", "ui/") // relative, so that it keeps any prefix
		w.WriteHeader(http.StatusFound)
	})
	mux.HandleFunc("GET "+Path, func(w http.ResponseWriter, r *http.Request) {
		name := fileName(r.URL.Path)
		data, err := web.ReadFile("web/" + name)
		if name == settingsFile {
			data, err = fmt.Appendf(nil, `{"needsToken":%t}`, needsToken), nil
		}
		if err != nil {
			http.NotFound(w, r)
			return
		}
		h := w.Header()
		h.Set("Content-Type", contentTypes[path.Ext(name)]+"; charset=utf-8")
		h.Set("Content-Security-Policy", policy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "same-origin")
		h.Set("Cache-Control", "no-cache")
		h.Set("ETag", fmt.Sprintf(`"%.8x"`, sha256.Sum256(data)))
		http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(data))
	})
}

// Serves reports whether the escaped path of a URL names a file of the console, which needs no token.
func Serves(urlPath string) bool {
	if !strings.HasPrefix(urlPath, Path) {
		return urlPath+"/" == Path
	}
	name := fileName(urlPath)
	_, err := fs.Stat(web, "web/"+name)
	return err == nil || name == settingsFile
}

func fileName(urlPath string) string {
	if urlPath == Path {
		return "index.html"
	}
	return strings.TrimPrefix(urlPath, Path)
}
