package tablename_test

import (
	"testing"

	"github.com/lanternist/lanternist/internal/tablename"
)

func TestNearest(t *testing.T) {
	tables := []string{"public.comments", "public.agent", "public.orders", "archive.agents", "staff.agents", "staff.shifts"}
	for name, want := range map[string]string{
		"public.agents":  "archive.agents",
		"staf.agents":    "staff.agents",
		"public.order":   "public.orders",
		"public.Orders":  "public.orders",
		"public.shift":   "staff.shifts",
		"staff.agentz":   "staff.agents",
		"public.clients": "",
		"public.orders":  "",
	} {
		if got, ok := tablename.Nearest(name, tables); got != want || ok != (want != "") {
			t.Errorf("Nearest(%q) = %q, %v; want %q", name, got, ok, want)
		}
	}
}

func TestNearestIgnoresACommonPrefix(t *testing.T) {
	tables := []string{"public.wagtailcore_collection"}
	if got, ok := tablename.Nearest("public.wagtailcore_pagerevision", tables); ok {
		t.Errorf("offered %s", got)
	}
	for _, name := range []string{"public.wagtailcore_pagerevision", "public.wagtialcore_revision"} {
		if got, _ := tablename.Nearest(name, append(tables, "public.wagtailcore_revision")); got != "public.wagtailcore_revision" {
			t.Errorf("Nearest(%q) = %q", name, got)
		}
	}
}
