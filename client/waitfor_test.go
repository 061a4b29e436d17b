package client

import (
	"slices"
	"testing"
)

func TestWaitFor(t *testing.T) {
	composed := map[string]string{"Lanternist-Read-From": "mirror", "Lanternist-Version": "2"}
	c, a := daemon(t, answer{200, composed, `{}`}, answer{200, composed, `{}`}, answer{200, composed, `{}`},
		answer{200, map[string]string{"Lanternist-Read-From": "sink", "Lanternist-Version": "1"}, `{}`})
	ctx := t.Context()
	if r, err := c.Get(ctx, "v", "7", After("0/1"), WaitForMirror()); err != nil || !r.FromMirror {
		t.Errorf("Get: %+v, %v", r, err)
	}
	if s, err := c.Sync(ctx, "v", "0/1", []string{"7"}, WaitForMirror()); err != nil || !s.FromMirror {
		t.Errorf("Sync: %+v, %v", s, err)
	}
	if p, err := c.AppendAndRead(ctx, "v", "s-7", AnyVersion, nil, WaitForMirror()); err != nil || !p.FromMirror {
		t.Errorf("AppendAndRead: %+v, %v", p, err)
	}
	if r, err := c.Get(ctx, "v", "7", After("0/1"), WaitForSink()); err != nil || r.FromMirror {
		t.Errorf("Get: %+v, %v", r, err)
	}
	want := []string{
		"GET /v1/views/v/7?after=0%2F1&wait_for=mirror",
		`POST /v1/views/v/sync {"token":"0/1","ids":["7"],"wait_for":"mirror"}`,
		`POST /v1/streams/s-7?project=v&wait_for=mirror {"expected_version":-1,"events":null}`,
		"GET /v1/views/v/7?after=0%2F1&wait_for=sink",
	}
	if !slices.Equal(a.asked, want) {
		t.Errorf("asked %q, want %q", a.asked, want)
	}
}
