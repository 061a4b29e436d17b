package process

import (
	"encoding/json"
	"testing"
)

func TestOnlyLaterVersionsOfEventsNeedFormat3(t *testing.T) {
	for _, stored := range []string{
		`{"format":2,"kept":{"type":"order.paid"}}`,
		`{"format":2,"kept":{"type":"order.paid","type_version":1},"undo":{"step":"bill"}}`,
		`{"format":3,"kept":{"type":"order.paid","type_version":2}}`,
		`{"format":3,"failed":{"type":"order.paid","type_version":2}}`,
		`{"format":3,"undo":{"step":"bill","request":{"emit":[{"type":"order.refunded","data":{},"type_version":2}]}}}`,
	} {
		var r Record
		if err := json.Unmarshal([]byte(stored), &r); err != nil || r.format() != r.Format {
			t.Errorf("%s needs format %d: %v", stored, r.format(), err)
		}
	}
}
