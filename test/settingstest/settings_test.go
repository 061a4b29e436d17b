package settingstest

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// service is a server of one kind of target.
type service struct {
	// connect sets the address of a trial, and what else it needs to reach the server.
	connect func(tr *trial)
	// create creates a topic, queue or stream. May be nil.
	create func(name string)
	// received returns what has arrived there so far, as text: a line "name: value" for each field, and the bodies.
	received func(name string) string
	probes   []probe
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestNoSettingIsIgnored(t *testing.T) {
	testplan.Subject(t, "events/brokers")
	d := newDeployment(t)
	services := httpServices(t)
	services["kafka"], services["nats"], services["rabbitmq"], services["redis"] = kafkaService(t), natsService(t), rabbitService(t), redisService(t)
	services["queue"] = d.queueService()

	settings, kinds := settingsAndKinds()
	labels, accepted := map[*trial]string{}, []*trial(nil)
	refused, warned := map[string][]string{}, map[string][]string{}
	for _, kind := range append(kinds, "queue") {
		s := services[kind]
		if s == nil {
			t.Fatalf("the target %s has no service in this test", kind)
		}
		newTrial := func() *trial {
			tr := &trial{name: fmt.Sprint("c", len(labels)), kind: kind, consumer: object{"types": object{"order.*": nil}}, to: object{}}
			tr.read, tr.want, labels[tr] = []string{tr.name}, []string{first, second, last}, ""
			s.connect(tr)
			return tr
		}
		uncovered := slices.Concat(settings, d.optionsOf(newTrial()))
		for _, p := range slices.Concat(commonProbes, s.probes) {
			tr, covers := newTrial(), strings.Fields(p.covers)
			p.change(tr)
			uncovered = slices.DeleteFunc(uncovered, func(name string) bool { return slices.Contains(covers, name) })
			labels[tr] = strings.TrimLeft(strings.TrimPrefix(covers[0], "to."), "?")
			if err := d.open(tr); err != nil {
				if !names(err.Error(), labels[tr]) {
					t.Errorf("%s, %s: the refusal does not name the setting: %v", kind, p.covers, err)
				}
				refused[kind] = append(refused[kind], labels[tr])
				continue
			}
			for _, name := range slices.Compact(append([]string{tr.name}, tr.read...)) {
				if s.create != nil {
					s.create(name)
				}
			}
			accepted = append(accepted, tr)
		}
		if len(uncovered) > 0 {
			t.Errorf("%s has no probe for %v", kind, uncovered)
		}
	}

	problems := daemon.CheckServices(t.Context(), d.configure(accepted...))
	d.run(accepted)
	for _, tr := range accepted {
		i := slices.IndexFunc(problems, func(p kind.Problem) bool { return strings.HasPrefix(p.What, "events.consumers."+tr.name+".") })
		if i < 0 {
			t.Run(tr.kind+"/"+labels[tr], func(t *testing.T) {
				devstack.Eventually(t, time.Until(d.deadline), func() error { return d.compare(tr, services[tr.kind]) })
			})
			continue
		}
		if p := problems[i]; !p.Warning || !names(p.What, labels[tr]) {
			t.Errorf("%s, %s: check reports %+v", tr.kind, labels[tr], p)
		} else if !d.hasWarned(tr.name, labels[tr]) {
			t.Errorf("only check warns, not the start: %s", p.What)
		}
		warned[tr.kind] = append(warned[tr.kind], labels[tr])
	}
	for _, kind := range slices.Sorted(maps.Keys(services)) {
		list := func(names []string) string {
			return strings.Join(slices.Compact(slices.Sorted(slices.Values(names))), " ")
		}
		if want := unsupported[kind]; list(refused[kind]) != want.refused || list(warned[kind]) != want.warned {
			t.Errorf("%s refuses %q and warns about %q; want %q and %q", kind, list(refused[kind]), list(warned[kind]), want.refused, want.warned)
		}
	}
}

// names reports whether a message has the name of a setting as a word.
func names(message, setting string) bool {
	return regexp.MustCompile(`\b` + setting + `\b`).MatchString(message)
}

// settingsAndKinds returns the settings of a consumer with those below to, and the kinds of targets.
func settingsAndKinds() (settings, kinds []string) {
	name := func(f reflect.StructField) string { return strings.Split(f.Tag.Get("yaml"), ",")[0] }
	for f := range reflect.TypeFor[config.Consumer]().Fields() {
		settings = append(settings, name(f))
	}
	for f := range reflect.TypeFor[config.Relay]().Fields() {
		var only config.Relay
		if field, ok := reflect.TypeAssert[*config.Secret](reflect.ValueOf(&only).Elem().FieldByIndex(f.Index).Addr()); ok {
			*field = config.NewSecret("address")
		}
		if kind, _ := only.Target(); kind != "" {
			kinds = append(kinds, kind)
		} else {
			settings = append(settings, "to."+name(f))
		}
	}
	return settings, kinds
}

var listOfOptions = regexp.MustCompile(`"surprise"; (?:there is|there are|the options are) ([a-z_]+(?:, [a-z_]+)*)`)

// optionsOf returns the options of a trial's address, which the refusal of an unknown one lists. The manual must have them.
func (d *deployment) optionsOf(tr *trial) (options []string) {
	if tr.kind == "queue" || tr.kind == "webhook" { // the query of a webhook belongs to the receiver
		return nil
	}
	tr.option("surprise=1")
	err := d.open(tr)
	found := listOfOptions.FindStringSubmatch(fmt.Sprint(err))
	if found == nil {
		d.t.Fatalf("%s does not refuse an unknown option with a list of the known ones: %v", tr.kind, err)
	}
	manual, err := os.ReadFile("../../docs/events/targets.md")
	must(d.t, err)
	for name := range strings.SplitSeq(found[1], ", ") {
		if !strings.Contains(string(manual), "`"+name+"`") {
			d.t.Errorf("docs/events/targets.md lacks the option %s of %s", name, tr.kind)
		}
		options = append(options, "?"+name)
	}
	return options
}

// compare returns what differs between the expected effect and that which is seen now.
func (d *deployment) compare(tr *trial, s *service) error {
	var got string
	for _, name := range tr.read {
		got += s.received(name)
	}
	var errs []error
	for _, text := range tr.want {
		if !strings.Contains(got, text) {
			errs = append(errs, fmt.Errorf("%q has not arrived", text))
		}
	}
	for _, text := range tr.not {
		if strings.Contains(got, text) {
			errs = append(errs, fmt.Errorf("%q has arrived", text))
		}
	}
	if strings.Count(got, tr.repeated) < 2 && tr.repeated != "" {
		errs = append(errs, fmt.Errorf("%q was not repeated", tr.repeated))
	}
	letters := d.deadLetters(tr)
	if !strings.Contains(letters, tr.parked) {
		errs = append(errs, fmt.Errorf("no dead letter has %q", tr.parked))
	}
	if len(errs) > 0 {
		return fmt.Errorf("consumer %s: %w\nreceived: %.1000q\ndead letters: %.700s", tr.name, errors.Join(errs...), got, letters)
	}
	return nil
}
