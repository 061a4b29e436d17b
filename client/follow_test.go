package client

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

const sse = "text/event-stream"

// blockOf is a server-sent event.
func blockOf(id, data string) string { return "id: " + id + "\ndata: " + data + "\n\n" }

// After a stream was cut off, Follow continues after the last event that was handled. Each event comes once.
func TestFollow(t *testing.T) {
	type header = map[string]string
	long := strings.Repeat("long ", 20_000)
	c, a := daemon(t,
		answer{503, nil, `{"detail": "256 streams are open already"}`},
		answer{200, header{"Content-Type": sse}, "retry: 1000\n: at 6-end\nid: 6-end\n\n" + blockOf("7", `{"event_type": "a", "offset": "7"}`) + "id: 8\ndata: {\"event_type\": \"b\""},
		answer{200, header{"Content-Type": sse}, blockOf("8", `{"event_type": "b", "offset": "8", "correlation_id": null, "data": {"text": "`+long+`"}}`) + ": at 9-end\r\nid: 9-end\r\n\r\n"},
		answer{200, header{"Content-Type": sse}, "event: problem\ndata: {\"status\": 410, \"detail\": \"not retained\"}\n\n"},
	)
	var got []string
	err := c.Follow(t.Context(), EventQuery{Types: []string{"a", "b.*"}, From: "5", Subject: "x", Consumer: "billing"}, func(e *Event) error {
		got = append(got, fmt.Sprint(e.Type, e.Offset, len(e.Data)))
		return nil
	})
	if !errors.Is(err, ErrGone) || !strings.Contains(err.Error(), "not retained") {
		t.Errorf("error %v", err)
	}
	if want := fmt.Sprint([]string{"a70", fmt.Sprint("b8", len(long)+12)}); fmt.Sprint(got) != want {
		t.Errorf("events %v, want %v", got, want)
	}
	const path = "GET /v1/events/stream?consumer=billing&from=5&subject=x&type=a&type=b.%2A"
	a.want(path, path, path+" after 7", path+" after 9-end")
}

func TestFollowEnds(t *testing.T) {
	events := answer{200, nil, blockOf("7", `{"event_type": "a"}`) + blockOf("8", `{"event_type": "b"}`)}
	c, _ := daemon(t, events)
	errHandled := errors.New("cannot be handled")
	if err := c.Follow(t.Context(), EventQuery{}, func(*Event) error { return errHandled }); !errors.Is(err, errHandled) {
		t.Errorf("error of the handler: %v", err)
	}
	e, err := c.Await(t.Context(), EventQuery{}, func(e *Event) bool { return e.Type == "b" })
	if err != nil || e.Type != "b" {
		t.Errorf("event %+v, error %v", e, err)
	}
	ctx, cancel := context.WithCancelCause(t.Context())
	errEnough := errors.New("enough")
	if err := c.Follow(ctx, EventQuery{}, func(*Event) error { cancel(errEnough); return nil }); !errors.Is(err, errEnough) {
		t.Errorf("error after the end: %v", err)
	}
	c, _ = daemon(t, answer{422, nil, `{"detail": "no such type"}`})
	if _, err := c.Await(t.Context(), EventQuery{}, nil); err == nil || !strings.Contains(err.Error(), "no such type") {
		t.Errorf("error %v", err)
	}
	c, _ = daemon(t, answer{200, nil, blockOf("7", "no JSON")})
	if _, err := c.Await(t.Context(), EventQuery{}, nil); err == nil || !strings.Contains(err.Error(), "event 7") {
		t.Errorf("error %v", err)
	}
}

func TestAppend(t *testing.T) {
	c, a := daemon(t,
		answer{200, map[string]string{"Lanternist-Position": "0/20@1-1"}, `{"stream": "order-42", "first_version": 2, "version": 3, "event_ids": ["x", "y"]}`},
		answer{409, nil, `{"status": 409, "detail": "is at version 3", "code": "version_conflict", "stream": "order-42", "current_version": 3}`})
	got, err := c.Append(t.Context(), "order-42", 1, NewEvent{Type: "order.placed", Data: []byte(`{"total": 5}`)}, NewEvent{Type: "order.paid"})
	if err != nil || got.First != 2 || got.Version != 3 || len(got.IDs) != 2 || got.Position != "0/20@1-1" {
		t.Errorf("appended %+v, error %v", got, err)
	}
	_, err = c.Append(t.Context(), "order-42", NoStream, NewEvent{Type: "order.placed"})
	if problem, ok := errors.AsType[*Error](err); !ok || !errors.Is(err, ErrConflict) || problem.CurrentVersion != 3 || problem.Code != "version_conflict" {
		t.Errorf("error %v", err)
	}
	a.want(`POST /v1/streams/order-42 {"expected_version":1,"events":[{"type":"order.placed","data":{"total":5}},{"type":"order.paid"}]}`,
		`POST /v1/streams/order-42 {"expected_version":0,"events":[{"type":"order.placed"}]}`)
}

func TestAppendAndRead(t *testing.T) {
	c, a := daemon(t,
		answer{200, map[string]string{"Lanternist-Position": "0/20@1-1"}, `{"version": 3, "document": {"id": "42", "version": 7, "document": {"total": 5}}}`},
		answer{202, nil, `{"version": 4, "problem": {"status": 504, "detail": "the view is behind"}}`})
	placed := []NewEvent{{Type: "order.placed"}}
	got, err := c.AppendAndRead(t.Context(), "orders", "order-42", AnyVersion, placed, Within(time.Second))
	if err != nil || got.Version != 3 || got.Position != "0/20@1-1" || got.Document == nil || got.Document.ID != "42" || string(got.Document.Body) != `{"total": 5}` {
		t.Errorf("%+v, error %v", got, err)
	}
	got, err = c.AppendAndRead(t.Context(), "orders", "order-42", AnyVersion, placed, DocumentID("7"))
	if !errors.Is(err, ErrStale) || got == nil || got.Version != 4 || got.Document != nil {
		t.Errorf("%+v, error %v", got, err)
	}
	a.want(`POST /v1/streams/order-42?project=orders&wait=1s {"expected_version":-1,"events":[{"type":"order.placed"}]}`,
		`POST /v1/streams/order-42?id=7&project=orders {"expected_version":-1,"events":[{"type":"order.placed"}]}`)
}
