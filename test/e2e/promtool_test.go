package e2e

import (
	"bytes"
	"cmp"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

const (
	monitoringDir = "../../examples/monitoring/"
	targetLabels  = `job="lanternist",instance="daemon"`
	// phaseSeconds is how long each recording lasts for promtool. It is longer than the "for" of every rule.
	phaseSeconds = 600
)

// scrape has the value of each series at one moment.
type scrape map[string]string

// scrape reads /metrics as Prometheus does: it adds the labels of the target, and the series "up".
func (in *installation) scrape() scrape {
	const up = "up{" + targetLabels + "}"
	a, err := in.ask(http.MethodGet, "/metrics", nil)
	if err != nil || a.status != http.StatusOK {
		return scrape{up: "0"}
	}
	s := scrape{up: "1"}
	for line := range strings.Lines(string(a.body)) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		space := strings.LastIndexByte(line, ' ')
		name, labels, _ := strings.Cut(line[:space], "{")
		s[name+"{"+targetLabels+","+cmp.Or(labels, "}")] = strings.TrimSpace(line[space:])
	}
	return s
}

// largest returns the largest value of a metric, or 0 if it has no series. The metric may have one label that
// the series must have: name{state="stopped"}.
func (s scrape) largest(t *testing.T, metric string) (largest float64) {
	t.Helper()
	name, label, _ := strings.Cut(strings.TrimSuffix(metric, "}"), "{")
	for series, text := range s {
		if strings.HasPrefix(series, name+"{") && strings.Contains(series, label) {
			value, err := strconv.ParseFloat(text, 64)
			check(t, err)
			largest = max(largest, value)
		}
	}
	return largest
}

// recordMetrics scrapes once a second, as often as given. LANTERNIST_ALERTS_FOR replaces that with a duration.
func (in *installation) recordMetrics(times int) []scrape {
	in.t.Helper()
	if text := os.Getenv("LANTERNIST_ALERTS_FOR"); text != "" {
		length, err := time.ParseDuration(text)
		if times = int(length.Seconds()); err != nil || times > phaseSeconds {
			in.t.Fatalf("LANTERNIST_ALERTS_FOR is %q, want a duration of at most 10m", text)
		}
	}
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	recording := []scrape{in.scrape()}
	for len(recording) < times {
		<-tick.C
		recording = append(recording, in.scrape())
	}
	return recording
}

// requirePromtool skips a test unless it can run promtool and services.
func requirePromtool(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("needs promtool; run without -short")
	}
	if _, err := exec.LookPath("promtool"); err != nil {
		devstack.Missing(t, "promtool", err)
	}
}

func promtool(t *testing.T, args ...string) {
	t.Helper()
	testplan.DependsOn(t, monitoringDir)
	if out, err := exec.CommandContext(t.Context(), "promtool", args...).CombinedOutput(); err != nil {
		t.Errorf("promtool %v: %v\n%s", args, err, out)
	}
}

// promQuery is a query at the end of a phase, and whether it must return something or nothing.
type promQuery struct {
	expr  string
	phase int
	found bool
}

// evaluateRules makes promtool run the shipped rules over consecutive phases, and checks the queries. A recording is
// repeated until it fills its phase. No value is changed.
func evaluateRules(t *testing.T, phases [][]scrape, queries ...promQuery) {
	t.Helper()
	type object = map[string]any
	rules, err := filepath.Abs(monitoringDir + "alerts.yaml")
	check(t, err)
	used, err := os.ReadFile(rules)
	check(t, err)
	var tests, input []object
	for _, q := range queries {
		test := object{"expr": q.expr, "eval_time": strconv.Itoa((q.phase+1)*phaseSeconds-1) + "s"}
		if q.found {
			test["expr"], test["exp_samples"] = "group("+q.expr+")", []object{{"labels": "{}", "value": 1}}
		}
		tests, used = append(tests, test), append(used, q.expr...)
	}
	seen := map[string]bool{}
	for _, s := range slices.Concat(phases...) {
		for series := range s {
			if name, _, _ := strings.Cut(series, "{"); !seen[series] && bytes.Contains(used, []byte(name)) {
				input = append(input, object{"series": series, "values": seriesValues(series, phases)})
			}
			seen[series] = true
		}
	}
	text, err := yaml.Marshal(object{
		"rule_files": []string{rules}, "evaluation_interval": evaluationInterval(),
		"tests": []object{{"interval": "1s", "input_series": input, "promql_expr_test": tests}},
	})
	check(t, err)
	file := filepath.Join(t.TempDir(), "test.yaml")
	check(t, os.WriteFile(file, text, 0o600))
	promtool(t, "test", "rules", file)
}

// evaluationInterval returns how often promtool evaluates the rules. Seven seconds meet every scrape of a short
// recording, because that is repeated.
func evaluationInterval() string {
	if os.Getenv("LANTERNIST_ALERTS_FOR") != "" {
		return "1s"
	}
	return "7s"
}

// seriesValues returns one value for each second, in the notation of promtool.
func seriesValues(series string, phases [][]scrape) string {
	var values []string
	for _, recording := range phases {
		for second := range phaseSeconds {
			values = append(values, cmp.Or(recording[second%len(recording)][series], "stale"))
		}
	}
	return strings.Join(values, " ")
}
