//go:build linux

package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// alertRule is a rule of examples/monitoring/alerts.yaml.
type alertRule struct {
	Alert, Expr string
	Labels      struct{ Severity string }
	Annotations struct{ Summary, Description, Manual string }
}

func alertRules(t *testing.T) (rules []alertRule) {
	t.Helper()
	text, err := os.ReadFile(monitoringDir + "alerts.yaml")
	check(t, err)
	var file struct{ Groups []struct{ Rules []alertRule } }
	check(t, yaml.Unmarshal(text, &file))
	for _, g := range file.Groups {
		rules = append(rules, g.Rules...)
	}
	return rules
}

// firing selects the rule's firing alerts that have every label that its texts use.
func (r alertRule) firing() string {
	matchers := fmt.Sprintf(`alertname=%q,alertstate="firing"`, r.Alert)
	for _, m := range regexp.MustCompile(`\$labels\.(\w+)`).FindAllStringSubmatch(r.Annotations.Summary+r.Annotations.Description, -1) {
		matchers += "," + m[1] + `!=""`
	}
	return "ALERTS{" + matchers + "}"
}

func TestAlertRulesAreComplete(t *testing.T) {
	rules := alertRules(t)
	if len(rules) != len(alertFaults) {
		t.Errorf("%d rules, %d faults", len(rules), len(alertFaults))
	}
	for _, r := range rules {
		if alertFaults[r.Alert] == nil || r.Labels.Severity == "" || r.Annotations.Summary == "" || !strings.Contains(r.Annotations.Description, "`lanternist ") {
			t.Errorf("%s needs an entry in alertFaults, a severity, a summary and instructions with a command", r.Alert)
		}
		file, anchor, _ := strings.Cut(r.Annotations.Manual, "#")
		page, err := os.ReadFile("../../" + file)
		if err != nil || !strings.Contains(strings.ToLower(string(page)), "# "+strings.ReplaceAll(anchor, "-", " ")) {
			t.Errorf("%s: %s does not exist (%v)", r.Alert, r.Annotations.Manual, err)
		}
	}
}

// TestAlertsFire records a daemon's metrics before a fault, during it, and after its repair. The rule must fire in the
// second phase only.
func TestAlertsFire(t *testing.T) {
	testplan.Subject(t, "tools/commands")
	requirePromtool(t)
	t.Parallel()
	var running sync.WaitGroup // the faults mostly wait, so together they count as one parallel test
	for _, rule := range alertRules(t) {
		running.Go(func() { t.Run(rule.Alert, func(t *testing.T) { testAlertRule(t, rule) }) })
	}
	running.Wait()
}

func testAlertRule(t *testing.T, rule alertRule) {
	f := alertFaults[rule.Alert](t)
	await := func(faulty bool) (s scrape) {
		devstack.Eventually(t, 5*time.Minute, func() error {
			s = f.in.scrape()
			if value := s.largest(t, f.metric); f.shows(value) != faulty || !faulty && s.largest(t, "up") == 0 {
				return fmt.Errorf("%s is %v; fault expected: %t", f.metric, value, faulty)
			}
			return nil
		})
		return s
	}
	before := await(false)
	f.cause()
	await(true)
	during := f.in.recordMetrics(2)
	f.repair()
	active := fmt.Sprintf("ALERTS{alertname=%q}", rule.Alert)
	evaluateRules(t, [][]scrape{{before}, during, {await(false)}},
		promQuery{active, 0, false}, promQuery{rule.firing(), 1, true}, promQuery{active, 2, false})
}

// TestNoAlertInHealthyDemo records a small demo for five seconds. With LANTERNIST_ALERTS_FOR=10m it records the full
// demo for ten minutes. With --once, the demo has awkward data, and leaves stuck instances on purpose.
func TestNoAlertInHealthyDemo(t *testing.T) {
	testplan.Subject(t, "tools/commands")
	requirePromtool(t)
	for once, expected := range map[string]string{"--once=false": "", "--once": "LanternistProcessStuck"} {
		t.Run(once, func(t *testing.T) {
			address := harness.Address(t)
			args := []string{once, "--for=1h", "--listen", address}
			if os.Getenv("LANTERNIST_ALERTS_FOR") == "" {
				args = append(args, "--customers=200", "--products=100", "--orders=500", "--rate=20")
			}
			demo := startDemo(t, args...)
			in := &installation{t: t, base: "http://" + address}
			(&daemon{demo, in}).ready()
			evaluateRules(t, [][]scrape{in.recordMetrics(5)},
				promQuery{expr: fmt.Sprintf(`count_over_time(ALERTS{alertstate="firing",alertname!=%q}[10m])`, expected)},
				promQuery{expr: "min_over_time(up[10m]) == 0"},
				promQuery{expr: "lanternist_projector_documents_total > 0", found: true})
		})
	}
}

// TestMonitoringUsesExportedMetrics checks that a daemon exports each metric of the rules and the dashboard. Each query
// of a panel must return series with the labels of its legend.
func TestMonitoringUsesExportedMetrics(t *testing.T) {
	t.Parallel()
	requirePromtool(t)
	promtool(t, "check", "config", monitoringDir+"prometheus.yaml")
	text, err := os.ReadFile(monitoringDir + "dashboard.json")
	check(t, err)
	var dashboard struct {
		Panels []struct {
			Targets []struct{ Expr, LegendFormat string }
		}
	}
	check(t, json.Unmarshal(text, &dashboard))
	variables := strings.NewReplacer("$job", "lanternist", "$instance", "daemon", "$__rate_interval", "1m")
	var queries []promQuery
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			expr := variables.Replace(target.Expr)
			for _, label := range regexp.MustCompile(`{{(\w+)}}`).FindAllStringSubmatch(target.LegendFormat, -1) {
				expr = fmt.Sprintf("(%s) unless on (%s) vector(0)", expr, label[1]) // removes series without the label
			}
			queries = append(queries, promQuery{expr: expr, found: true})
		}
	}
	for _, rule := range alertRules(t) {
		text = fmt.Appendln(text, rule.Expr)
	}
	for _, metric := range regexp.MustCompile(`lanternist_\w+`).FindAllString(string(text), -1) {
		queries = append(queries, promQuery{expr: metric, found: true})
	}
	in := startDeliveries(t, becomeStuck)
	in.database.Exec(sendParcel, breakStock) // dead letters have no series before the first one
	in.awaitMetric("lanternist_dead_letters")
	in.awaitMetric("lanternist_process_stuck_instances")
	ofNode := func(q promQuery) bool { return strings.Contains(q.expr, "lanternist_cluster_") }
	evaluateRules(t, [][]scrape{{in.scrape()}}, slices.DeleteFunc(slices.Clone(queries), ofNode)...)
	c := installBooks(t, clusterOptions{nodes: 1})
	c.start()
	evaluateRules(t, [][]scrape{{c.leader().scrape()}}, slices.DeleteFunc(queries, func(q promQuery) bool { return !ofNode(q) })...)
}
