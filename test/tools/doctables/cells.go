package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/test/relaytest"
)

// titles are those of the columns that targetTable writes.
var titles = []string{"Order of a key", "Drops duplicates", "Largest message", "Tested against"}

// details explain what a target declares, where it depends on the server. Their keys are the target, the column and the
// plain text, so that none stays when the target declares something else.
var details = map[[3]string]string{
	{"sqs", titles[0], "no, yes"}: "if `.fifo`", {"sqs", titles[1], "no, yes"}: "if `.fifo`, within 5 minutes",
	{"sns", titles[0], "no, yes"}: "if `.fifo`", {"sns", titles[1], "no, yes"}: "if `.fifo`, within 5 minutes",
	{"pubsub", titles[0], "yes"}:                "with message ordering",
	{"servicebus", titles[0], "yes"}:            "with sessions",
	{"servicebus", titles[1], "no"}:             "with duplicate detection",
	{"nats", titles[1], "yes"}:                  "within 2 minutes",
	{"redis", titles[1], "no"}:                  "[in some cases](#redis)",
	{"kafka", titles[2], unlimited}:             "1 MB",
	{"rabbitmq", titles[2], unlimited}:          "16 MiB",
	{"nats", titles[2], unlimited}:              "1 MiB",
	{"webhook", titles[2], unlimited}:           "the receiver's limit",
	{"kinesis", titles[2], "10 MiB"}:            "1 MiB",
	{"servicebus", titles[2], "255 KiB"}:        "256 KB",
	{"sns", titles[2], "1 MiB"}:                 "256 KiB",
	{"eventbridge", titles[2], "1048575 bytes"}: "1 MB",
}

// unlimited is the plain text for a target that declares no largest message.
const unlimited = "any"

// declared returns the cells with what a target declares. It can declare several things, depending on the address.
func declared(target string, all []relay.Capabilities) []string {
	var plain [3][]string
	for _, c := range all {
		for i, text := range []string{yes(c.Order), yes(c.Deduplicate), size(c.MaxBytes)} {
			plain[i] = append(plain[i], text)
		}
	}
	var cells []string
	for i, texts := range plain {
		slices.Sort(texts)
		text := strings.Join(slices.Compact(texts), ", ")
		if detail, ok := details[[3]string{target, titles[i], text}]; ok {
			text = detail
		}
		cells = append(cells, text)
	}
	return cells
}

func yes(is bool) string {
	if is {
		return "yes"
	}
	return "no"
}

// size returns a number of bytes in the largest unit that divides it.
func size(bytes int) string {
	switch {
	case bytes == 0:
		return unlimited
	case bytes%(1<<20) == 0:
		return fmt.Sprintf("%d MiB", bytes>>20)
	case bytes%(1<<10) == 0:
		return fmt.Sprintf("%d KiB", bytes>>10)
	case bytes%1_000_000 == 0:
		return fmt.Sprintf("%d MB", bytes/1_000_000)
	}
	return fmt.Sprintf("%d bytes", bytes)
}

// results returns all cells of a target.
func results(target string, reports []relaytest.Report) []string {
	var capabilities []relay.Capabilities
	var servers []string
	tests := map[string]relaytest.Outcome{}
	for _, r := range reports {
		capabilities = append(capabilities, r.Capabilities)
		if !slices.Contains(servers, r.Server) {
			servers = append(servers, r.Server)
		}
		for name, outcome := range r.Tests {
			if tests[name] != relaytest.Failed && outcome != relaytest.Skipped {
				tests[name] = outcome
			}
		}
	}
	var failed []string
	for _, name := range slices.Sorted(maps.Keys(tests)) {
		if tests[name] == relaytest.Failed {
			failed = append(failed, name)
		}
	}
	summary := strings.Join(servers, ", ")
	if len(failed) > 0 {
		summary += "; fails these tests: " + strings.Join(failed, ", ")
	}
	return append(declared(target, capabilities), summary)
}
