package views

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/row"
)

// endlessLoop returns a condition that takes minutes to reach the cost limit.
func endlessLoop() string {
	expr := "1"
	for i := range 9 {
		expr = fmt.Sprintf("[0,1,2,3,4,5,6,7,8,9].map(v%d, %s)", i, expr)
	}
	return "size(" + expr + ") > 0"
}

func TestExpressionsEndWithTheirContext(t *testing.T) {
	const items = `items: {many: order_items, on: {order_id: id}, fields: {qty: }`
	for name, fields := range map[string]string{
		"field":         `{x: {cel: "%s"}}`,
		"where":         "{id: }\nwhere: \"%s\"",
		"where of join": `{` + items + `, where: "%s"}}`,
		"field of join": `{items: {many: order_items, on: {order_id: id}, hidden: true, fields: {x: {cel: "%s"}}}, y: {cel: "doc.items.all(i, i.x) || true"}}`,
	} {
		t.Run(name, func(t *testing.T) {
			v := compileView(t, "view: t\nfrom: orders\nsearch: {}\nfields: "+fmt.Sprintf(fields, endlessLoop()))
			s := openShop(t, v).snapshot()
			defer s.Close()
			ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
			defer cancel()
			_, err := v.Preview(ctx, s, 100, DefaultMaxDocument).Compose(row.KeyOf("10"))
			if !errors.Is(err, context.DeadlineExceeded) || errors.Is(err, ErrEvaluate) { // ErrEvaluate would park the document
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestCompileEndsWithItsContext(t *testing.T) {
	defs, err := Parse("t.yaml", []byte(`
view: t
from: orders
search: {}
fields:
  items: {many: order_items, on: {order_id: id}, fields: {qty: }}
  most: {merge: items.qty, cel: "`+endlessLoop()+` && a > b ? a : b"}
`))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if _, err := CompileContext(ctx, defs, catalog); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v", err)
	}
}
