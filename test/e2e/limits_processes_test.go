package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/test/devstack"
)

// processLimits are the limits of instances.
func processLimits() []limitRow {
	const (
		waits    = "{w: {emit: {waiting: {}}, until: {never: }, undo: none}}"
		counting = "counting: {on: {item: {set: {n: state.n + 1}}, end: {stuck: string(state.n)}, never: {to: completed}}}"
	)
	begins := func(s *limitSite, n int) string {
		s.sendEvents(n, "begun", 1)
		return s.awaitInstance(n, "w")
	}
	counted := func(s *limitSite, n int) string {
		s.awaitInstance(n, "counting")
		s.sendEvents(n, "end", 1)
		return allOrOnly(strings.TrimPrefix(s.awaitInstance(n, ""), "stuck "), n)
	}
	// parked returns the number of dead letters. A later instance shows that the earlier events are handled.
	parked := func(s *limitSite, n int, state string) string {
		for _, key := range []int{-n, -n - 1000} { // the letters are stored after the decisions of their batch
			s.sendEvents(key, "begun", 1)
			s.awaitInstance(key, state)
		}
		return fmt.Sprint(", parked ", s.parked("process.p"))
	}
	return []limitRow{
		probed("The key of an instance", "448 bytes", limitProbe{size: 448, setup: withProcess("steps: [" + waits + "]"), within: "started", beyond: "parked",
			try: func(s *limitSite, n int) (result string) {
				key, before := strings.Repeat("k", n), s.parked("process.p")
				s.sendEvents(key, "begun", 1)
				devstack.Eventually(s.t, reachWithin, func() error {
					switch {
					case s.Text("SELECT count(*) FROM lanternist.instances WHERE stream = 'p-"+key+"'") == "1":
						result = "started"
					case s.parked("process.p") > before:
						result = "parked"
					default:
						return errors.New("no instance and no dead letter")
					}
					return nil
				})
				return result
			}}),
		probed("Events that an instance keeps", "100", limitProbe{size: 100, times: 3, within: "^all.*parked 0$", beyond: "^only 100, parked [1-9]",
			setup: withProcess("states: {first: {on: {next: {to: counting}}}, " + counting + "}"),
			try: func(s *limitSite, n int) string {
				s.sendEvents(n, "begun", 1)
				s.sendEvents(n, "item", n)
				letters := parked(s, n, "first")
				s.sendEvents(n, "next", 1)
				return counted(s, n) + letters
			}}),
		probed("Events that are kept because", "100", limitProbe{size: 100, times: 3, within: "^all.*parked 0$", beyond: "^only 100, parked [1-9]",
			setup: withProcess("early: 1h, states: {" + counting + "}"),
			try: func(s *limitSite, n int) string {
				s.sendEvents(n, "item", n)
				letters := parked(s, n, "counting")
				s.sendEvents(n, "begun", 1)
				return counted(s, n) + letters
			}}),
		probed("The events that an instance stores", "8 MiB", limitProbe{size: 8 << 20, margin: 1 << 14, within: "^running", beyond: "^stuck", try: begins,
			setup: withProcess(`steps: [{w: {undo: none, until: {never: }, emit: {large: {x: "lists.range(int(key) / 4096).map(i, '` +
				strings.Repeat("a", 4096) + `').join()"}}}}]`)}),
		probed("An HTTP answer that keep or refuse reads", "1 MiB", limitProbe{size: 1 << 20, within: "^running", beyond: "^stuck.*1048576", try: begins,
			setup: withProcess(`steps: [{s: {http: {service: sized, post: "'/' + key"}, keep: {n: answer.n}, undo: none}}, ` + waits + "]")}),
		probed("Rows that one call reads", "1 MiB", limitProbe{size: 1 << 20, memory: 1500 << 20, within: "^running", beyond: "^blocked.*1048576",
			setup: withProcess(`rows: {r: {public.t: key}}, steps: [{s: {http: {service: sized, post: "'/9'", body: {b: rows.r.body}}, undo: none}}, ` + waits + "]"),
			try: func(s *limitSite, n int) string {
				s.Exec("INSERT INTO t (id, body) VALUES ($1, repeat('a', $1 - 2))", n)
				return begins(s, n)
			}}),
		probed("The history in processes show", "The last 1,000 events", limitProbe{size: 1000, times: 5, within: "^all", beyond: "^only 1000$",
			setup: withProcess("states: {" + counting + "}"),
			try: func(s *limitSite, n int) string {
				s.sendEvents(n, "begun", 1)
				s.awaitInstance(n, "counting")
				var shown struct{ History []struct{} }
				path := fmt.Sprint("/v1/processes/p/", n)
				check(s.t, s.get(path, &shown))
				s.sendEvents(n, "item", n-len(shown.History))
				s.returns(s.daemon, strconv.Itoa(n), fmt.Sprintf("SELECT max(version) FROM lanternist.events WHERE stream = 'p-%d'", n))
				check(s.t, s.get(path, &shown))
				return allOrOnly(len(shown.History), n)
			}}),
	}
}

// withProcess returns a setup with the process p, and a service whose answer has as many bytes as the path says.
func withProcess(keys string) func(*limitSite) {
	return func(s *limitSite) {
		service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			n, _ := strconv.Atoi(r.URL.Path[1:])
			fmt.Fprint(w, `{"n":1`+strings.Repeat(" ", max(n-7, 0))+"}")
		}))
		s.t.Cleanup(service.Close)
		s.edit("services: {", "services: {sized: {url: '"+service.URL+"', timeout: 1m}, ")
		s.write("processes/p.yaml", []byte("{process: p, start: begun, key: data.id, columns: {n: bigint}, "+keys+"}"))
	}
}

func (s *limitSite) sendEvents(key any, typ string, count int) {
	s.Exec(`SELECT lanternist.append('inputs', -1, jsonb_agg(jsonb_build_object('type', $1::text, 'data', jsonb_build_object('id', $2::text, 'n', 0))))
		FROM generate_series(1, $3::int) g GROUP BY g / 500`, typ, fmt.Sprint(key), count)
}

// awaitInstance waits until an instance is in a state, is stuck or has a blocked call. It returns status and reason.
func (s *limitSite) awaitInstance(key int, state string) (result string) {
	devstack.Eventually(s.t, reachWithin, func() error {
		s.daemon.alive()
		if result = s.Text("SELECT 'blocked ' || error FROM lanternist.pending WHERE blocked AND stream = 'p-" + strconv.Itoa(key) + "'"); result != "" {
			return nil
		}
		var at struct{ State, Status, Reason string }
		if err := s.get(fmt.Sprint("/v1/processes/p/", key), &at); err != nil {
			return err
		}
		if result = at.Status + " " + at.Reason; at.State != state && at.Status != "stuck" {
			return fmt.Errorf("the instance is %+v", at)
		}
		return nil
	})
	return result
}
