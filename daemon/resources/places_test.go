package resources

import "testing"

func TestPlacesFor(t *testing.T) {
	for files, want := range map[int]int{0: 0, 4: 1, 128: 16, 256: 64, 384: 192, 1024: 512, 1 << 20: 1 << 19} {
		if got := maxConnections(files); got != want {
			t.Errorf("with %d files %d connections, want %d", files, got, want)
		}
	}
}

func TestPlacesOfLiveQueries(t *testing.T) {
	for _, c := range []struct {
		files             int
		node              bool
		connections, live int
	}{
		{0, false, 0, 10_000}, {4, false, 1, 1}, {1024, false, 512, 384}, {20_000, false, 15_904, 10_000}, {65_536, false, 42_768, 10_000},
		{20_000, true, 10_000, 5000}, {65_536, true, 32_768, 10_000},
	} {
		if connections, live := places(c.files, 10_000, c.node); connections != c.connections || live != c.live {
			t.Errorf("%+v: got %d connections and %d live queries", c, connections, live)
		}
	}
}
