package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/apitest"
	"github.com/lanternist/lanternist/views"
)

// ordersDesigner compiles views of the table orders.
type ordersDesigner struct{ Designer }

func (ordersDesigner) Compile(ctx context.Context, text string) (*views.View, error) {
	defs, err := views.Parse("test.yaml", []byte(text))
	if err != nil {
		return nil, err
	}
	compiled, err := views.CompileContext(ctx, defs, []*row.Schema{apitest.OrdersSchema})
	if err != nil {
		return nil, err
	}
	return compiled[0], nil
}

// previewer returns routes over a mirror with 50 orders. Those from 31 on have no customer.
func previewer(t *testing.T, timeout time.Duration) *designRoutes {
	w := newWorld(t, nil)
	m := w.server.mirror
	schema, err := w.registry.Register(t.Context(), apitest.OrdersSchema)
	must(t, err)
	var rows []row.Row
	for i := 1; i <= 50; i++ {
		var customer *string
		if i <= 30 {
			customer = new("7")
		}
		rows = append(rows, row.Of(new(fmt.Sprintf("%02d", i)), customer, nil))
	}
	must(t, m.StartLoad(schema, make([]mirror.LoadRange, 1)))
	must(t, m.Load(schema.OID, schema, 1, rows))
	must(t, m.FinishRange(schema.OID, 0, 1, int64(len(rows))))
	m.Advance(1)
	must(t, m.FinishLoad(t.Context(), schema.OID))
	return &designRoutes{designer: ordersDesigner{}, log: quiet, mirror: m, personal: w.server.personal, isSecret: w.server.isSecret, previews: make(chan struct{}, 1), timeout: timeout}
}

func previewOf(expression string) *previewInput {
	return &previewInput{Body: previewRequest{YAML: "view: t\nfrom: public.orders\nsearch: {}\nfields: {x: {cel: \"" + expression + "\"}}"}}
}

func TestPreviewEndsAtItsTimeLimit(t *testing.T) {
	expression := "1"
	for i := range 9 {
		expression = fmt.Sprintf("[0,1,2,3,4,5,6,7,8,9].map(v%d, %s)", i, expression)
	}
	_, err := previewer(t, 200*time.Millisecond).preview(t.Context(), previewOf("size("+expression+")"))
	if p, ok := errors.AsType[*route.Problem](err); !ok || p.Status != http.StatusGatewayTimeout {
		t.Errorf("got %v", err)
	}
}

func TestPreviewCountsRowsThatCannotBeComposed(t *testing.T) {
	in := previewOf("98 / coalesce(row.customer_id, 0)")
	in.Body.Check = true
	out, err := previewer(t, time.Minute).preview(t.Context(), in)
	must(t, err)
	for _, d := range out.Body.Documents {
		if string(d.Document) != `{"x":14}` {
			t.Errorf("document %+v", d)
		}
	}
	if c := out.Body.Check; c.Rows != 50 || c.Failed != 20 || len(c.Failures) != previewFailures || c.Failures[0].ID != "31" {
		t.Errorf("check %+v", c)
	}
}

func TestPreviewReturnsMembersOfADefinitionWithMistakes(t *testing.T) {
	in := previewOf("row.nothing")
	in.Body.Members = true
	out, err := previewer(t, time.Minute).preview(t.Context(), in)
	must(t, err)
	if len(out.Body.Problems) != 1 || len(out.Body.Members) != 4 {
		t.Errorf("%+v", out.Body)
	}
}

// waitingDesigner reports each compilation, and ends it when the channel release is closed.
type waitingDesigner struct {
	Designer
	begun, release chan struct{}
}

func (d waitingDesigner) Compile(context.Context, string) (*views.View, error) {
	d.begun <- struct{}{}
	<-d.release
	return nil, errors.New("a mistake")
}

func TestPreviewsAtOnce(t *testing.T) {
	d := waitingDesigner{begun: make(chan struct{}, 1), release: make(chan struct{})}
	w := newWorld(t, func(_ *route.Config, parts *Parts) { parts.Designer = d })
	preview := func() reply { return w.post("/v1/preview", `{"yaml": "x"}`) }
	var running sync.WaitGroup
	for range 4 {
		running.Go(func() { preview() })
		<-d.begun
	}
	fifth := preview()
	close(d.release)
	running.Wait()
	fifth.want(t, 503)
	preview().want(t, 200)
}
