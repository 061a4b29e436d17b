package year

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// measure returns the medians of several samples under traffic.
func (y *world) measure() Resources {
	const samples = 7
	var memory, goroutines, files, connections [samples]int
	for i := range samples {
		y.must(y.awaitTokens())
		for _, n := range y.nodes {
			var text []byte
			y.must(y.await(func() error { return n.get(operator, "/metrics", &text) }))
			y.must(os.WriteFile(filepath.Join(y.dir, fmt.Sprintf("%s-%d.metrics", n.name, len(y.report.Events))), text, 0o644))
			metric := func(name string) int {
				_, rest, _ := strings.Cut(string(text), "\n"+name+" ")
				line, _, _ := strings.Cut(rest, "\n")
				value, err := strconv.ParseFloat(line, 64)
				y.must(err)
				return int(value)
			}
			memory[i] += metric("process_resident_memory_bytes") >> 20
			goroutines[i] += metric("go_goroutines")
			files[i] += metric("process_open_fds")
		}
		y.must(y.await(func() error {
			return y.admin.scan("SELECT count(*) FROM pg_stat_activity WHERE usename = 'shop'", &connections[i])
		}))
	}
	median := func(values [samples]int) int { slices.Sort(values[:]); return values[samples/2] }
	used := Resources{median(memory), median(goroutines), median(files), median(connections)}
	sessions, err := y.admin.pairs("SELECT application_name, count(*)::text FROM pg_stat_activity WHERE usename = 'shop' GROUP BY 1")
	y.must(err)
	y.logf("the nodes use %+v, with the sessions %v", used, sessions)
	return used
}

// poolGrowth is by how many connections the pools of a node vary with their latest peak of demand.
const poolGrowth = 5

func (y *world) judgeResources() {
	early, late := y.report.Early, y.report.Late
	for name, used := range map[string][2]int{
		"MiB of memory": {early.MemoryMiB, late.MemoryMiB}, "goroutines": {early.Goroutines, late.Goroutines},
		"open files": {early.Files, late.Files}, "connections": {early.Connections, late.Connections},
	} {
		if used[1]*100 > used[0]*120 && used[1]-used[0] > poolGrowth*len(y.nodes) {
			y.violated("the nodes use %d %s, over 20%% more than the %d after the first tenth", used[1], name, used[0])
		}
	}
}
