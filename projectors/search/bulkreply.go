package search

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/lanternist/lanternist/projectors/sink"
)

// bulkFilter selects the parts of a bulk answer that are read here.
const bulkFilter = "errors,items.*.status,items.*.error.type,items.*.error.reason,items.*.error.caused_by,items.update.get._source"

// bulkItem is the outcome of one action.
type bulkItem struct {
	Status int    `json:"status"`
	Error  *cause `json:"error"`
}

// outcome is the result of a bulk request.
type outcome struct {
	failures []sink.Failure
	newer    []int // documents that the index holds in a newer version
	again    []int // documents to send again, which the cluster could not take
	refused  error // the error of the last of them
}

// allTaken reports whether the answer has no errors, without decoding all of it.
func allTaken(reply []byte) bool {
	head := reply[:min(len(reply), 64)]
	return bytes.Contains(head, []byte(`"errors":false`))
}

// readReply sorts the items of an answer. An error concerns the whole request.
// marked means that the request ends with markAction, whose answer is left out.
func readReply(reply []byte, index []int, marked bool) (outcome, error) {
	var out outcome
	if allTaken(reply) {
		return out, nil
	}
	var answer struct {
		Items []map[string]bulkItem `json:"items"`
	}
	if err := json.Unmarshal(reply, &answer); err != nil {
		return out, fmt.Errorf("decode bulk answer: %w", err)
	}
	if last := len(answer.Items) - 1; marked && last >= 0 {
		answer.Items = answer.Items[:last]
	}
	if len(answer.Items) != len(index) {
		return out, fmt.Errorf("bulk answer has %d items, want %d", len(answer.Items), len(index))
	}
	for i, actions := range answer.Items {
		for _, item := range actions {
			if err := out.sort(index[i], item); err != nil {
				return out, err
			}
		}
	}
	return out, nil
}

// sort adds one item to the list that it belongs to. An error concerns the index or the rights, and so the whole
// request.
func (o *outcome) sort(doc int, item bulkItem) error {
	if item.Error == nil {
		return nil
	}
	if item.Status == http.StatusConflict {
		o.newer = append(o.newer, doc)
		return nil
	}
	err := &statusError{status: item.Status, kind: item.Error.Type, reason: item.Error.text()}
	if lacksRoom(item.Status) {
		o.again, o.refused = append(o.again, doc), err
		return nil
	}
	if item.Status == http.StatusBadRequest && !err.passes() {
		err := sink.Permanentf("elasticsearch refused the document: %w", err)
		o.failures = append(o.failures, sink.Failure{Index: doc, Err: err})
		return nil
	}
	return classify(err)
}

// lacksRoom reports whether the status of an item means that the cluster may take it later.
func lacksRoom(status int) bool {
	return status == http.StatusTooManyRequests || status >= http.StatusInternalServerError
}
