package route

import (
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"
)

// sharedAnswers has the answers that come from code which many operations share: the gate, the middleware, the reader
// of bodies, and the functions that find a resource. An operation lists only the errors of its own handler.
var sharedAnswers = []struct {
	applies  func(*huma.Operation) bool
	statuses []int
}{
	{func(*huma.Operation) bool { return true }, []int{421, 422, 500, 503}},
	{func(op *huma.Operation) bool { return !IsProbe(op.Path) }, []int{401, 403, 429}},
	{func(op *huma.Operation) bool { return op.RequestBody != nil }, []int{400, 408, 413, 415}},
	{func(op *huma.Operation) bool { return hasParameter(op, "view") || hasParameter(op, "projector") }, []int{404}},
	// A view as of a moment refuses what needs a live view.
	{func(op *huma.Operation) bool { return strings.HasPrefix(op.Path, "/v1/views/{view}") }, []int{409}},
	// An operation that reads expiring data, such as the journal, also has a time limit.
	{func(op *huma.Operation) bool { return slices.Contains(op.Errors, http.StatusGone) }, []int{504}},
}

func hasParameter(op *huma.Operation, name string) bool {
	return slices.ContainsFunc(op.Parameters, func(p *huma.Param) bool { return p.Name == name })
}

// describeAnswers completes the description of an operation. huma calls it for each one that is registered.
func describeAnswers(api *huma.OpenAPI, op *huma.Operation) {
	for _, shared := range sharedAnswers {
		if shared.applies(op) {
			DescribeErrors(api, op, shared.statuses...)
		}
	}
	op.Responses["503"].Headers = map[string]*huma.Param{
		"Retry-After": {Description: "Seconds after which to ask again, if that can help.", Schema: &huma.Schema{Type: huma.TypeInteger}},
	}
	if limited := op.Responses["429"]; limited != nil {
		limited.Headers = op.Responses["503"].Headers
	}
	if op.DefaultStatus == http.StatusAccepted && hasParameter(op, "dry_run") {
		describeSuccess(op, http.StatusOK, "Nothing was started: this is a dry run, or there is nothing to do.")
	}
	if op.Method == http.MethodPost && hasParameter(op, "project") {
		describeSuccess(op, http.StatusAccepted, "The events are stored, but the document cannot be returned: see problem.")
	}
	if (IsProbe(op.Path) || strings.HasPrefix(op.Path, SubscriptionsPath)) && api.Security != nil {
		op.Security = []map[string][]string{} // replaces the requirement of the whole API
	}
}

// DescribeErrors adds the statuses that an operation does not list yet.
func DescribeErrors(api *huma.OpenAPI, op *huma.Operation, statuses ...int) {
	problem := api.Components.Schemas.Schema(reflect.TypeFor[huma.ErrorModel](), true, "")
	for _, status := range statuses {
		if key := strconv.Itoa(status); op.Responses[key] == nil {
			op.Responses[key] = &huma.Response{
				Description: http.StatusText(status), Content: map[string]*huma.MediaType{"application/problem+json": {Schema: problem}},
			}
		}
	}
}

// describeSuccess adds a status that has the body and the headers of the operation's usual answer.
func describeSuccess(op *huma.Operation, status int, description string) {
	answer := *op.Responses[strconv.Itoa(op.DefaultStatus)]
	answer.Description = description
	op.Responses[strconv.Itoa(status)] = &answer
}
