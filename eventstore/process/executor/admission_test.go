package executor

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// says checks the problems of a check; "" stands for none.
func (r *rig) says(want string) func([]error, error) {
	return func(problems []error, err error) {
		r.t.Helper()
		r.must(err)
		if got := fmt.Sprint(problems); (want == "") != (problems == nil) || !strings.Contains(got, want) {
			r.t.Errorf("problems %s, want %q", got, want)
		}
	}
}

// An instance keeps the undo of a step that the definition has lost, and needs its service.
func TestUndoThroughRemovedService(t *testing.T) {
	const head = "{process: p, start: begun, key: data.order_id, steps: ["
	const nap = "{nap: {emit: {napped: {}}, until: {woken: }, within: 1h, undo: none}}]}"
	r := newRig(t, head+`{a: {emit: {done: {}}, undo: {http: {service: u, post: "'/undo'"}}}}, `+nap)
	r.send(1, "begun")
	r.deploy(head + nap)
	p := r.definitions[0]
	r.says(`"u" is not configured any more, but 1 instance (1) of p would call it`)(r.x.CheckUndos(t.Context(), p, []string{"u"}))
	r.says("")(r.x.CheckUndos(t.Context(), p, []string{"other"}))

	r.pass(2 * time.Hour)
	r.settle()
	pending, err := r.x.Pending(t.Context(), "p", "1")
	r.must(err)
	if len(pending) != 1 || pending[0].Target != "u" || !pending[0].Blocked {
		t.Fatalf("pending: %+v, want a blocked call to u", pending)
	}

	const due = "SELECT count(*) FROM lanternist.pending WHERE kind = 'call' AND due <= now()"
	r.x.PutService("u", Service{URL: r.URL})
	r.must(r.x.Pause(t.Context(), KindService, "u", "test"))
	r.must(r.x.RepeatBlocked(t.Context(), "payments"))
	r.expect("0", due)
	r.must(r.x.RepeatBlocked(t.Context(), "u"))
	r.expect("1", due)
	r.expect("u", "SELECT name FROM lanternist.pauses")
}

func TestCheckCategory(t *testing.T) {
	r := newRig(t, "{process: cart, start: begun, key: data.order_id, steps: [{note: {emit: {noted: {}}, undo: none}}]}")
	p := r.definitions[0]
	const add = `SELECT count(*) FROM lanternist.append($1, NULL, '[{"type": "item.added"}]')`
	r.Text(add, "carts-1")
	r.says("")(r.x.CheckCategory(t.Context(), p))
	r.Text(add, "cart-7")
	r.says(`which the application uses, such as "cart-7"`)(r.x.CheckCategory(t.Context(), p))
	r.send(1, "begun") // the process has run before
	r.says("")(r.x.CheckCategory(t.Context(), p))
}
