package daemon

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind/events"
)

func TestDefinitionsComeFromAcceptedTexts(t *testing.T) {
	dir := t.TempDir()
	declare := func(name string) {
		mustSucceed(t, os.RemoveAll(dir))
		for file, text := range map[string]string{
			"views/NAME.yaml":         "view: NAME\nfrom: orders\nfields: {id: }\ncache: {}\n",
			"rules/NAME.yaml":         "event: order.NAME\non: public.orders\ndata: after\n",
			"processes/NAME.yaml":     "process: NAME\nstart: orders.created\nkey: data.after.id\nsteps:\n  - a: {sql: {function: public.f}, undo: none}\n",
			"types/type.NAME/v1.json": `{"type": "object"}`,
		} {
			file = filepath.Join(dir, strings.ReplaceAll(file, "NAME", name))
			mustSucceed(t, os.MkdirAll(filepath.Dir(file), 0o700))
			mustSucceed(t, os.WriteFile(file, []byte(strings.ReplaceAll(text, "NAME", name)), 0o600))
		}
	}
	want := func(cfg *config.Config, names string) {
		t.Helper()
		defs, err := newReconciler(cfg, nil, &stateStore{}, nil, Quiet).acceptedViews()
		mustSucceed(t, err)
		processes, err := events.DeclaredProcesses(cfg)
		mustSucceed(t, err)
		rules, err := events.DeclaredRules(cfg)
		mustSucceed(t, err)
		types, err := events.LoadContracts(cfg)
		mustSucceed(t, err)
		if got := fmt.Sprint(defs[0].Name, " ", processes[0].Name, " ", rules.Rules[0].Event, " ", types.Types()[0].Name); got != names {
			t.Errorf("got %s, want %s", got, names)
		}
	}
	file := &config.Config{Dir: dir, Views: config.Views{Files: []string{"views/*"}}}
	file.Events = config.Events{Rules: []string{"rules/*"}, Processes: []string{"processes/*"}, Contracts: config.Contracts{Dir: "types"}}
	declare("started")
	started := WithTexts(file)
	declare("applied")
	applied := adoptSettings(&state{config: started}, WithTexts(file))
	declare("edited")

	want(started, "started started order.started type.started")
	want(applied, "applied applied order.applied type.applied")
	want(file, "edited edited order.edited type.edited")
}
