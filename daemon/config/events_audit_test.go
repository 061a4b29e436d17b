package config

import (
	"strings"
	"testing"
	"time"
)

func TestAudit(t *testing.T) {
	const head = "source: {url: 'postgres://h/d', tables: [public.orders]}\nviews: [views/*.yaml]\n"
	const cluster = "elasticsearch: {url: 'http://localhost:9200'}\n"
	c, err := Parse("lanternist.yaml", []byte(head+cluster+"events: {audit: {retention: 400d}}\n"), lookup(nil))
	if err != nil {
		t.Fatal(err)
	}
	if got := *c.Events.Audit; got != (Audit{Index: "lanternist-events", Period: Month, Retention: Duration(400 * 24 * time.Hour)}) {
		t.Errorf("got %+v", got)
	}
	if c, err = Parse("lanternist.yaml", []byte(head+"events: {}\n"), lookup(nil)); err != nil || c.Events.Audit != nil {
		t.Errorf("without the setting there is %+v, %v", c.Events.Audit, err)
	}
	for text, want := range map[string]string{
		head + "\nevents: {audit: {}}":                                            "add an elasticsearch section",
		head + cluster + "events: {audit: {index: Events}}":                       `events.audit.index is "Events"`,
		head + cluster + "events: {audit: {period: monht}}":                       `events.audit.period is "monht"`,
		head + cluster + "events: {audit: {retention: 10d, lifecycle: ten-days}}": "keep one of them",
	} {
		if _, err := Parse("lanternist.yaml", []byte(text), lookup(nil)); err == nil || !strings.Contains(err.Error(), want) || !strings.HasPrefix(err.Error(), "lanternist.yaml:4: ") {
			t.Errorf("%s: %v", text, err)
		}
	}
}
