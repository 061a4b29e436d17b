package blob_test

import (
	"net/url"
	"testing"

	"github.com/lanternist/lanternist/internal/blob"
)

func TestParametersReportAllErrorsInOrder(t *testing.T) {
	u := &url.URL{RawQuery: "z=1&flag=&bool=&on=true&on=false&a=1"}
	err := blob.ReadParameters(u, func(p *blob.Parameter) {
		switch p.Name {
		case "flag", "on":
			if want := p.Name == "on"; p.Flag() != want || p.Repeated != want {
				t.Errorf("%+v: want the flag and Repeated to be %t", p, want)
			}
		case "bool":
			p.Bool()
		default:
			p.Unknown()
		}
	})
	const want = "unknown parameter \"a\"\nparameter bool is \"\", want true or false\nunknown parameter \"z\""
	if err == nil || err.Error() != want {
		t.Errorf("got %v\nwant %s", err, want)
	}
}
