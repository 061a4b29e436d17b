package accesstest

import (
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
)

// Callers are the columns of the matrix.
var Callers = []string{
	None, Wrong, Claims, "read", "read:orders", "read:other", "events:billing", "events:other", "queue:mail", "queue:other",
	"append:order", "append:other", "append:order+read:orders", "locks", "monitor", "inspect", "operate", "operate+read:orders",
	"erase", "admin", Token,
}

// Row is a line of the matrix.
type Row struct {
	Method, Target string
	// Permitted has the callers that pass the gate, separated by spaces. Those whose call is audited end with "!".
	Permitted string
}

// ReadMatrix reads a file that has a row in each line. A line that begins with # is a comment.
func ReadMatrix(t testing.TB, path string) (rows []Row) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) >= 2 && fields[0] != "#" {
			rows = append(rows, Row{Method: fields[0], Target: fields[1], Permitted: strings.Join(fields[2:], " ")})
		}
	}
	if len(rows) == 0 {
		t.Fatalf("%s has no row", path)
	}
	return rows
}

// Sample returns a few callers for tests whose requests are slow, and the row with only these: the first one that the
// row permits, the nth of Callers, and those with the fewest and the most rights.
func (r Row) Sample(n int) (callers []string, sampled Row) {
	permitted := strings.Fields(r.Permitted)
	chosen := []string{None, Claims, "admin", Callers[n%len(Callers)], strings.TrimSuffix(permitted[0], "!")}
	other := func(caller string) bool { return !slices.Contains(chosen, strings.TrimSuffix(caller, "!")) }
	r.Permitted = strings.Join(slices.DeleteFunc(permitted, other), " ")
	return slices.DeleteFunc(slices.Clone(Callers), other), r
}

// Probe sends the request of a row as each caller, and returns the value for Permitted. send returns the status, and
// whether the call was audited. The target gets an unknown parameter, which keeps the handlers from running.
func (r Row) Probe(t testing.TB, callers []string, send func(target, authorization string) (status int, audited bool)) string {
	t.Helper()
	target := r.Target + "?no_such_parameter=1"
	if strings.Contains(r.Target, "?") {
		target = r.Target + "&no_such_parameter=1"
	}
	var permitted []string
	for _, caller := range callers {
		refusal := http.StatusForbidden
		if caller == None || caller == Wrong {
			refusal = http.StatusUnauthorized
		}
		switch status, audited := send(target, Authorization(caller)); {
		case status == refusal:
		case status == http.StatusUnauthorized, status == http.StatusForbidden, status == http.StatusInternalServerError:
			t.Errorf("%s %s as %s: status %d", r.Method, r.Target, caller, status)
		case audited:
			permitted = append(permitted, caller+"!")
		default:
			permitted = append(permitted, caller)
		}
	}
	return strings.Join(permitted, " ")
}
