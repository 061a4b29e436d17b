package output

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// work works for so many seconds, at 100 units per second. It calls Set more often than lines are shown.
func work(p *Progress, seconds int) {
	total := int64(seconds * 100)
	for done := int64(0); done <= total; done += 5 {
		p.Set(done, total)
		<-time.After(50 * time.Millisecond)
	}
	p.Finish()
}

func TestProgressAsJSON(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		p := NewProgress(&out, "rebuild order_summary", "documents", true)
		began := time.Now()
		work(p, 4)
		var lines []map[string]any
		for decoder := json.NewDecoder(&out); decoder.More(); {
			var line map[string]any
			if err := decoder.Decode(&line); err != nil {
				t.Fatal(err)
			}
			lines = append(lines, line)
		}
		if len(lines) != 6 { // at once, each second, and at the end
			t.Fatalf("%d lines: %v", len(lines), lines)
		}
		for i, line := range lines {
			at, err := time.Parse(time.RFC3339Nano, line["time"].(string))
			if err != nil || i < 5 && at.Sub(began).Round(time.Second) != time.Duration(i)*time.Second {
				t.Errorf("line %d at %v: %v", i, at, err)
			}
			if line["kind"] != "rebuild" || line["subject"] != "order_summary" || line["unit"] != "documents" || line["total"] != 400.0 {
				t.Errorf("line %d: %v", i, line)
			}
		}
		if two := lines[2]; two["done"] != 200.0 || two["percent"] != 50.0 || two["rate"] != 100.0 || two["left_seconds"] != 2.0 {
			t.Errorf("in the middle: %v", two)
		}
		if last := lines[5]; last["done"] != 400.0 || last["percent"] != 100.0 || last["left_seconds"] != 0.0 {
			t.Errorf("at the end: %v", last)
		}
		// Work that ends at once is shown, too: its start and its end.
		out.Reset()
		p.Describe("rebuild order_summary (cache: filling)")
		p.Set(1, 1)
		p.Finish()
		p.Finish()
		if n := strings.Count(out.String(), "\n"); n != 2 || strings.Count(out.String(), `"step":"(cache: filling)"`) != 2 {
			t.Errorf("short work: %s", out.String())
		}
	})
}

func TestProgressAsText(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		work(NewProgress(&out, "verify customers", "documents", false), 9)
		if out.Len() > 0 {
			t.Errorf("nobody wants to know: %s", out.String())
		}
		work(NewProgress(&out, "verify customers", "documents", false), 25)
		want := []string{
			"verify customers: 1,000 of 2,500 documents (40.0%), 100/s, 15s left",
			"verify customers: 2,000 of 2,500 documents (80.0%), 100/s, 5s left",
			"verify customers: 2,500 of 2,500 documents (100.0%), 100/s",
		}
		if got := strings.Split(strings.TrimSpace(out.String()), "\n"); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("got %q", got)
		}
		out.Reset()
		p := NewProgress(&out, "load tables", "rows", false)
		p.Set(0, 0)
		<-time.After(11 * time.Second)
		p.Set(22_000, 0)
		if got := out.String(); got != "load tables: 22,000 rows, 2,000/s\n" {
			t.Errorf("without a total: %q", got)
		}
	})
}

func TestProgressInTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		log := slog.New(slog.NewTextHandler(&out, nil))
		work(LogProgress(&out, log, "load tables", "rows"), 12)
		if n := strings.Count(out.String(), `msg="load progressed"`); n != 2 || !strings.Contains(out.String(), "done=1000 total=1200 unit=rows percent=83.33 rate=100 left=2s") {
			t.Errorf("got %s", out.String())
		}
	})
}

func TestNoProgress(*testing.T) {
	var p Progress
	p.Describe("nothing")
	p.Set(1, 2)
	p.Finish()
}

func TestProgressOnATerminal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		p := &Progress{what: "rebuild orders", asked: "rebuild orders", unit: "documents", every: terminalEvery, show: overwrite(&out, func() int { return 30 })}
		work(p, 1)
		lines := strings.Split(out.String(), "\r\x1b[K")
		if len(lines) < 5 || lines[len(lines)-1] != "" {
			t.Fatalf("the line is not removed at the end: %q", lines)
		}
		if got := lines[len(lines)-2]; got != "rebuild orders: 100 of 100 do" {
			t.Errorf("got %q, want the line without what has no room", got)
		}
	})
}
