package main

import (
	"os"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/examples/shop"
)

const shopProcesses = "../../examples/shop/processes/"

// TestProcessGraphsInDocs requires that a page shows each process of the shop, together with its graph.
func TestProcessGraphsInDocs(t *testing.T) {
	pages := map[string]string{"place_order": "processes/definitions.md", "order_fulfilment": "processes/states.md"}
	for _, name := range shop.Processes() {
		page, err := os.ReadFile("../../docs/" + pages[name])
		if err != nil {
			t.Fatalf("the page of %s: %v", name, err)
		}
		definition, err := os.ReadFile(shopProcesses + name + ".yaml")
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(string(page), string(definition)) {
			t.Errorf("docs/%s lacks the current definition of %s", pages[name], name)
		}
		code, graph, problems := lanternist("processes", "graph", shopProcesses+name+".yaml")
		if code != exitOK || !strings.Contains(string(page), "```mermaid\n"+graph+"```") {
			t.Errorf("docs/%s lacks the current graph of %s:\n%s%s", pages[name], name, graph, problems)
		}
	}
}

func TestProcessTestsOfTheShop(t *testing.T) {
	code, out, problems := lanternist("processes", "test", shopProcesses+"tests/shop.yaml")
	if code != exitOK || strings.Count(out, "ok  ") != 5 {
		t.Errorf("exit code %d\n%s%s", code, out, problems)
	}
}
