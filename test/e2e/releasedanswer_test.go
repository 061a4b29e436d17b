package e2e

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/buildversion"
)

// releasedAnswer is the answer of an installation to one question.
type releasedAnswer struct {
	Ask     string          `json:"ask"`
	Status  int             `json:"status"`  // of HTTP; 0 for commands and SQL
	Version string          `json:"version"` // Lanternist-Version: the journal offset that a document was written with
	Body    json.RawMessage `json:"body"`    // a string if the answer was not JSON
}

// readReleased reads the answers of the released version.
func readReleased(t *testing.T) (all []releasedAnswer) {
	t.Helper()
	file, err := os.Open("testdata/released/answers.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	lines := bufio.NewScanner(file)
	lines.Buffer(nil, 16<<20)
	for lines.Scan() {
		var a releasedAnswer
		if err := json.Unmarshal(lines.Bytes(), &a); err != nil {
			t.Fatal(err)
		}
		all = append(all, a)
	}
	if err := lines.Err(); err != nil || len(all) == 0 {
		t.Fatalf("%d answers, error %v", len(all), err)
	}
	return all
}

// jsonOf returns JSON text without insignificant blanks. It returns other text as a JSON string.
func jsonOf(text []byte) json.RawMessage {
	var compact bytes.Buffer
	if json.Compact(&compact, text) == nil {
		return compact.Bytes()
	}
	quoted, _ := json.Marshal(string(text)) // a text always has a JSON form
	return quoted
}

// ofGeneration matches the differences that any rebuild makes.
var ofGeneration = regexp.MustCompile(`^\.(documents\[\d+\]\.version|views\[\d+\]\.hash) is `)

// compare fails the test if the current answer differs. Objects may have new members, unless they are data.
func (was releasedAnswer) compare(t *testing.T, is releasedAnswer) {
	t.Helper()
	if was.Status != is.Status || (was.Version == "") != (is.Version == "") {
		t.Errorf("%s: status %d, version %q; want %d, %q\n%.500s", was.Ask, is.Status, is.Version, was.Status, was.Version, is.Body)
		return
	}
	if bytes.Equal(was.Body, is.Body) {
		return
	}
	isDocument := strings.HasPrefix(was.Ask, "/v1/views/") && was.Version != ""
	differences := jsonDifferences("", decodeExact(t, was.Body), decodeExact(t, is.Body), isDocument)
	if was.Ask == "/v1/asyncapi.json" { // it has the version of the program
		differences = slices.DeleteFunc(differences, func(d string) bool { return strings.HasPrefix(d, ".info.version is "+buildversion.Current()) })
	}
	if strings.HasPrefix(was.Ask, "/v1/views") && !isDocument {
		differences = slices.DeleteFunc(differences, ofGeneration.MatchString)
	}
	if isDocument && len(differences) == 0 {
		differences = []string{"the members come in another order, or numbers are written in another way"}
	}
	if len(differences) > 5 {
		differences = append(differences[:5], fmt.Sprintf("%d more", len(differences)-5))
	}
	if len(differences) > 0 {
		t.Errorf("%s: %s", was.Ask, strings.Join(differences, "\n\t"))
	}
}

// decodeExact decodes JSON and preserves all digits of its numbers.
func decodeExact(t *testing.T, text []byte) (v any) {
	t.Helper()
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	if err := d.Decode(&v); err != nil {
		t.Errorf("decode %.200s: %v", text, err)
	}
	return v
}

// jsonDifferences returns the places where a value has changed.
func jsonDifferences(path string, was, is any, data bool) (found []string) {
	switch was := was.(type) {
	case map[string]any:
		is, ok := is.(map[string]any)
		if !ok {
			break
		}
		for _, name := range slices.Sorted(maps.Keys(was)) {
			member, there := is[name]
			if !there {
				found = append(found, fmt.Sprintf("%s.%s is missing, want %v", path, name, was[name]))
				continue
			}
			isData := data || slices.Contains([]string{"document", "data", "was", "is"}, name)
			found = append(found, jsonDifferences(path+"."+name, was[name], member, isData)...)
		}
		for _, name := range slices.Sorted(maps.Keys(is)) {
			if _, there := was[name]; data && !there {
				found = append(found, fmt.Sprintf("%s.%s is new", path, name))
			}
		}
		return found
	case []any:
		is, ok := is.([]any)
		if !ok {
			break
		}
		if len(is) != len(was) {
			return []string{fmt.Sprintf("%s has %d elements, want %d", path, len(is), len(was))}
		}
		for i := range was {
			found = append(found, jsonDifferences(fmt.Sprintf("%s[%d]", path, i), was[i], is[i], data)...)
		}
		return found
	default:
		if was == is {
			return nil
		}
	}
	return []string{fmt.Sprintf("%s is %.200v, want %.200v", path, is, was)}
}
