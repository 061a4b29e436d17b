package search

import (
	"strings"
	"testing"
)

func TestConfigReportsEveryMistake(t *testing.T) {
	_, err := NewClient(Config{
		URLs: []string{"localhost:9200", "http://me:s3cret@[bad", "ftp://me:s3cret@host"}, Password: "s3cret", Fingerprint: "x", Prefix: "UPPER",
		BulkBytes: 5, BulkWorkers: 100, CursorTTL: 1, MaxCursors: -1, Timeout: -1,
	})
	if err == nil {
		t.Fatal("no error")
	}
	for _, part := range []string{"localhost:9200", "not a URL", "ftp", "password without username", "SHA-256", "UPPER", "bulk bytes", "bulk workers", "cursor TTL", "max cursors", "negative"} {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("%q is not in %v", part, err)
		}
	}
	if strings.Contains(err.Error(), "s3cret") {
		t.Errorf("a password is in %v", err)
	}
	if _, err := NewClient(Config{CAFile: "doc.go"}); err == nil || !strings.Contains(err.Error(), "PEM") {
		t.Errorf("CA file without certificates: %v", err)
	}
	if _, err := NewClient(Config{CAFile: "nowhere.pem"}); err == nil {
		t.Error("CA file that is not there")
	}
}
