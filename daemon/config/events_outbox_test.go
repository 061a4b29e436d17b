package config

import (
	"strings"
	"testing"
)

func TestOutbox(t *testing.T) {
	parse := func(text string) (*Config, error) {
		return Parse("lanternist.yaml", []byte("source: {url: postgres://x, tables: [public.orders]}\nviews: [v.yaml]\nevents:\n  outbox: "+text), nil)
	}
	for text, want := range map[string]string{
		"{table: public.outbox, columns: {type: kind}}": "kind",
		"\n  - table: public.outbox\n":                  "",
		"":                                              "",
	} {
		c, err := parse(text)
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		if n := len(c.Events.Outbox); text != "" && (n != 1 || c.Events.Outbox[0].Table != "public.outbox" || c.Events.Outbox[0].Columns["type"] != want) {
			t.Errorf("%s is %+v", text, c.Events.Outbox)
		}
	}
	for text, want := range map[string]string{
		"{tabel: public.outbox}":         `unknown setting "events.outbox.tabel"`,
		"{columns: {type: kind}}":        "events.outbox.table is missing",
		"{table: outbox}":                `lanternist.yaml:4: events.outbox.table: "outbox" must be schema.table; did you mean "public.outbox"?`,
		"public.outbox":                  "events.outbox must be a mapping",
		"\n  - table: a.b\n  - table: c": "lanternist.yaml:6: events.outbox[1].table",
	} {
		if _, err := parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}
