package lru_test

import (
	"testing"

	"go.uber.org/goleak"

	"github.com/lanternist/lanternist/internal/lru"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestEviction(t *testing.T) {
	c := lru.New[rune, int](3)
	want := func(kept string) {
		t.Helper()
		got := ""
		for _, key := range "abcd" {
			if _, ok := c.Get(key); ok {
				got += string(key)
			}
		}
		if got != kept {
			t.Fatalf("the cache has %q, want %q", got, kept)
		}
	}
	c.Put('a', 1, 2)
	c.Put('a', 2, 1)
	c.Put('b', 3, 2)
	want("ab")
	if v, _ := c.Get('a'); v != 2 {
		t.Errorf("a is %d, want 2", v)
	}
	c.Put('c', 4, 1)
	want("ac")
	c.Put('d', 5, 9)
	want("d")
}
