package preview_test

import (
	"net/url"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cmd/lanternist/preview"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/views"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func needServices(t *testing.T) {
	if testing.Short() {
		t.Skip("needs real services; run without -short")
	}
}

func database(t *testing.T) *devstack.Database {
	needServices(t)
	return devstack.Postgres(t)
}

// request returns a request for all documents of a definition. It may leave out the name and the sink.
func request(url, definition string) preview.Request {
	if !strings.HasPrefix(definition, "view:") {
		definition += "\nview: v\ncache: {}\n"
	}
	return preview.Request{
		Source: cdc.Config{URL: url, Tables: []string{"*.*"}}, Count: 10_000, Limits: preview.DefaultLimits,
		Compile: func(tables []*row.Schema) (*views.View, error) {
			defs, err := views.Parse("v.yaml", []byte(definition))
			if err != nil {
				return nil, err
			}
			compiled, err := views.Compile(defs, tables)
			if err != nil {
				return nil, err
			}
			return compiled[0], nil
		},
	}
}

// expect checks that each wanted text is in the documents of a request, their reasons, or its error.
func expect(t *testing.T, req preview.Request, id string, wanted ...string) {
	t.Helper()
	req.ID = id
	result, err := preview.Run(t.Context(), req)
	got := ""
	for _, doc := range result.Documents {
		got += string(doc.Body)
		if doc.Reason != "" {
			got += doc.Reason + ": " + doc.Message
		}
	}
	if err != nil {
		got += "error: " + err.Error()
	}
	for _, want := range wanted {
		if !strings.Contains(got, want) {
			t.Errorf("id %q:\n got: %.600s\nwant: %s", id, got, want)
		}
	}
}

// asReader returns the URL of a database for the role reader.
func asReader(t *testing.T, db *devstack.Database) string {
	u, err := url.Parse(db.URL())
	if err != nil {
		t.Fatal(err)
	}
	u.User = url.UserPassword("reader", "test")
	return u.String()
}
