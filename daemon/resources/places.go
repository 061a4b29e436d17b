package resources

import (
	"log/slog"

	"github.com/lanternist/lanternist/daemon/config"
)

const (
	// ownFiles is how many files the daemon itself needs: for journal, mirror, control store, source and sinks.
	ownFiles = 192
	// ampleFiles is how many files the daemon keeps for itself before live queries get a part of its half.
	ampleFiles = 4096
)

// maxConnections returns how many client connections are allowed if the process can open this many files. That is half
// of them, or fewer if the daemon would not have ownFiles left, but at least an eighth. 0 means no limit.
func maxConnections(files int) int {
	if files == 0 {
		return 0
	}
	return max(min(files/2, files-ownFiles), files/8, 1)
}

// places returns how many connections and live queries are allowed. Live queries add to maxConnections as far as the
// files permit, and always leave a quarter of the connections to other requests. A node of a cluster needs a second
// file for each live query that it forwards.
func places(files, maxLive int, node bool) (connections, live int) {
	connections = maxConnections(files)
	switch {
	case connections == 0:
		return 0, maxLive
	case node:
		return connections, min(maxLive, max(connections/2, 1))
	}
	connections += min(maxLive, max(files-connections-ampleFiles, 0))
	return connections, min(maxLive, max(connections*3/4, 1))
}

// Connections returns how many client connections and live queries the limit of open files allows.
func Connections(c *config.Config) (connections, live int) {
	return places(openFiles(), c.HTTP.MaxLive, c.Cluster != nil)
}

// LogLoweredLive logs it if the limit of open files allows fewer live queries than the configuration.
func LogLoweredLive(c *config.Config, log *slog.Logger) {
	files := openFiles()
	if _, live := places(files, c.HTTP.MaxLive, c.Cluster != nil); live < c.HTTP.MaxLive {
		log.Info("http.max_live lowered to fit the limit of open files", "max_live", live, "files", files)
	}
}
