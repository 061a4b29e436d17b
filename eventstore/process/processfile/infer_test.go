package processfile

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/schemas/contracts"
)

// keyedProcess returns a process with the contracts of the shop. The text is its key, and may have further lines.
func keyedProcess(text string) (*process.Process, error) {
	registry, err := contracts.Load(contracts.Config{Dir: "events", Files: shop.Events()})
	if err != nil {
		return nil, err
	}
	all, err := Parse("p.yaml", []byte("process: p\nstart: order.placed\nsteps: [{s: {emit: {a.b: }, undo: none}}]\nkey: "+text))
	if err != nil {
		return nil, err
	}
	return all[0], UseContracts(registry, all...)
}

func TestInferredVersions(t *testing.T) {
	var inferred process.VersionInferrer
	for key, want := range map[string]string{
		"data.order_id": "1 2 3 4", "data.undeclared": "1 2 3 4", "coalesce(data.customer_id, data.customer.id)": "1 2 3 4",
		"data.customer_id": "1 2 2 4", "data.currency": "2 2 2 4", "data.total.amount": "3 3 3 4",
	} {
		p, err := keyedProcess(key)
		if err != nil {
			t.Fatal(err)
		}
		inferred = p.Versions.Inferred
		read := func(written int) int { return inferred.ToRead("order.placed", written) }
		if got := fmt.Sprint(read(1), read(2), read(3), read(4)); got != want {
			t.Errorf("%s reads the versions 1 to 4 as %s, want %s", key, got, want)
		}
	}
	for data, want := range map[string]int{`7`: 1, `{"total": 1, "other": 1}`: 1, `{"currency": "USD"}`: 2, `{"total": {"amount": 1}}`: 3} {
		if got := inferred.OfData("order.placed", []byte(data)); got != want {
			t.Errorf("%s has version %d, want %d", data, got, want)
		}
	}
}

func TestMistakesInVersions(t *testing.T) {
	for versions, want := range map[string]string{
		"{order.placed: 0}": "a number from 1", "{order.placed: 1.5}": "a number from 1", "{order.placed: 4}": "versions 1 to 3",
		"{order.plased: 1}": `"order.placed"`, "{a.b: 2}": "not declared", "2": "must be a mapping",
	} {
		_, err := keyedProcess("data.order_id\nversions: " + versions)
		if err == nil || !strings.HasPrefix(err.Error(), "p.yaml:5:") || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", versions, err, want)
		}
	}
}
