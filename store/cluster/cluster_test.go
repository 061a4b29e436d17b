package cluster

import (
	"log/slog"
	"strings"
	"testing"
	"time"
)

// Package clustertest has the tests of Member, because it has a backend in memory.

func TestApplicationName(t *testing.T) {
	long := strings.Repeat("n", 80)
	var names []string
	for _, pair := range [][2]string{
		{"shop", "a"}, {"shop", "ab"}, {"shop", "a:"}, {"shop:a", ""}, {"shop2", "a"}, {"shop", "ü"}, {"shop", "ö"},
		{"shop", "a b"}, {"shop", long + "1"}, {"shop", long + "2"}, {long, "a"},
	} {
		name := ApplicationName(pair[0], pair[1])
		if len(name) > maxApplicationName || strings.ContainsFunc(name, func(r rune) bool { return r <= ' ' || r > '~' }) {
			t.Errorf("%q is too long, or has a space or more than ASCII", name)
		}
		for _, other := range names {
			if strings.HasPrefix(name, other) || strings.HasPrefix(other, name) {
				t.Errorf("one of %q and %q is a prefix of the other", name, other)
			}
		}
		names = append(names, name)
	}
	if names[0] != "lanternist:shop:a:" {
		t.Errorf("the plain name is %q", names[0])
	}
}

func TestInvalidConfig(t *testing.T) {
	_, err := Join(t.Context(), nil, Config{Timeout: -time.Second}, slog.New(slog.DiscardHandler))
	if err == nil || !strings.Contains(err.Error(), "cluster.node") || !strings.Contains(err.Error(), "cluster.timeout") {
		t.Errorf("got %v, want both problems", err)
	}
}

func BenchmarkConfirm(b *testing.B) {
	m, err := newMember(nil, Config{Node: "a", Timeout: time.Hour}, slog.New(slog.DiscardHandler))
	if err != nil {
		b.Fatal(err)
	}
	now := m.cfg.Clock()
	m.acknowledged.Store(&now)
	lease := m.grant(Duty{Name: Source, Term: 1}, 0)
	b.ReportAllocs()
	for b.Loop() {
		if err := lease.Confirm(b.Context()); err != nil {
			b.Fatal(err)
		}
	}
}
