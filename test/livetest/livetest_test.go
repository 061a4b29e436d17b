package livetest

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
)

// stream returns the events for words such as "start:a,b", "put:a:7", "remove:a" and "current".
func stream(words string) string {
	var text strings.Builder
	for word := range strings.FieldsSeq(words) {
		name, rest, _ := strings.Cut(word, ":")
		id, version, _ := strings.Cut(rest, ":")
		text.WriteString(map[string]string{
			"retry":   "retry: 100\n\n: a comment\n\n",
			"start":   "event: start\ndata: {\"ids\":[\"" + strings.ReplaceAll(id, ",", `","`) + "\"]}\n\n",
			"order":   "event: order\ndata: {\"ids\":[\"" + strings.ReplaceAll(id, ",", `","`) + "\"]}\n\n",
			"put":     fmt.Sprintf("event: put\ndata: {\"id\":%q,\"version\":%s,\ndata:\"document\":{\"long\":%q}}\n\n", id, version, strings.Repeat("x", 9000)),
			"remove":  fmt.Sprintf("event: remove\r\ndata: {\"id\":%q}\r\n\r\n", id),
			"current": "event: current\nid: 9.f\ndata: {\"position\":\"0/9\"}\n\n",
			"problem": "event: problem\ndata: {\"status\":" + id + "}\n\n",
			"other":   "event: other\ndata: x\n\n",
		}[name])
	}
	return text.String()
}

func TestResult(t *testing.T) {
	for words, want := range map[string]string{
		"retry start:a,b put:a:1 put:b:1 current other remove:a put:c:2 current": "[b c]",
		"retry start:a put:a:1 current remove:a":                                 "[a]",
		"start:a":                                                                "does not begin with retry",
		"retry put:a:1":                                                          "start is missing",
		"retry start:a put:a:1 current start:b put:b:1 current":                  "[b]",
		"retry start:a put:a:1 order:a,b":                                        "does not list the result",
		"retry start:a,a":                                                        "listed twice",
		"retry start:a,b put:a:1 current":                                        `start lists "b"`,
		"retry start:a put:a:1 current remove:b":                                 "not in the result",
		"retry start:a put:a:2 current remove:a current put:a:1":                 "already sent version 2",
		"retry problem:401":                                                      "status 401",
	} {
		var result Result
		events := NewReader(strings.NewReader(stream(words)))
		e, err := events.Next()
		for ; err == nil; e, err = events.Next() {
			if err = result.Apply(e); err != nil {
				break
			}
		}
		got := err.Error()
		if errors.Is(err, io.EOF) {
			got = fmt.Sprint(slices.Sorted(maps.Keys(result.Documents)))
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", words, got, want)
		}
	}
}

func TestClientResumes(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, stream(map[string]string{
			"":    "retry start:a,b put:a:1 put:b:1 current remove:a problem:503",
			"9.f": "retry start:a,c put:c:2 current problem:401",
		}[r.Header.Get("Last-Event-ID")]))
	}))
	defer server.Close()
	c := New(Config{URL: server.URL})
	err := c.Run(t.Context())
	s := c.State()
	if got := fmt.Sprint(err, slices.Sorted(maps.Keys(s.Documents)), s.Streams, len(s.Problems), s.Ended); got != "status 401:  [a c] 2 2 true" {
		t.Error(got)
	}
}
