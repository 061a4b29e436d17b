package aws

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/relaytest"
)

// all has the four services with an address each.
var all = []struct {
	kind
	open openFunc
}{{sqsKind, OpenSQS}, {snsKind, OpenSNS}, {kinesisKind, OpenKinesis}, {eventBridgeKind, OpenEventBridge}}

// fixedAnswers returns a server that gives the same answer to all requests. It checks that they are signed for a service.
func fixedAnswers(t *testing.T, k kind, status int, answer string) *httptest.Server {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		scope := "/eu-central-1/" + k.name + "/aws4_request"
		if authorization := r.Header.Get("Authorization"); !strings.HasPrefix(authorization, "AWS4-HMAC-SHA256 Credential=key/") || !strings.Contains(authorization, scope) {
			t.Errorf("authorization %q", authorization)
		}
		w.WriteHeader(status)
		fmt.Fprint(w, answer)
	}))
	t.Cleanup(server.Close)
	return server
}

// TestSomeAreRefused sends three messages. The service stores the first, refuses the second, and cannot store the third
// at the moment.
func TestSomeAreRefused(t *testing.T) {
	isolate(t)
	for i, answer := range []string{
		`{"Successful":[{"Id":"0"}],"Failed":[{"Id":"1","SenderFault":true,"Code":"InvalidMessageContents","Message":"why"},{"Id":"2","SenderFault":false,"Code":"Unknown"}]}`,
		`<PublishBatchResponse xmlns="http://sns.amazonaws.com/doc/2010-03-31/"><PublishBatchResult><Successful><member><Id>0</Id></member></Successful><Failed>` +
			`<member><Id>1</Id><Code>InvalidParameter</Code><Message>why</Message><SenderFault>true</SenderFault></member>` +
			`<member><Id>2</Id><Code>Unknown</Code><SenderFault>false</SenderFault></member></Failed></PublishBatchResult></PublishBatchResponse>`,
		`{"FailedRecordCount":2,"Records":[{"SequenceNumber":"1"},{"ErrorCode":"InternalFailure","ErrorMessage":"why"},{"ErrorCode":"ProvisionedThroughputExceededException"}]}`,
		`{"FailedEntryCount":2,"Entries":[{"EventId":"1"},{"ErrorCode":"MalformedDetail","ErrorMessage":"why"},{"ErrorCode":"ThrottlingException"}]}`,
	} {
		service := all[i]
		target := openAt(t, service.open, service.example, fixedAnswers(t, service.kind, http.StatusOK, answer).URL)
		messages := []relay.Message{relaytest.Message(target, "a", 0), relaytest.Message(target, "b", 1), relaytest.Message(target, "c", 2)}
		rejected, err := target.Send(t.Context(), messages)
		if err != nil || len(rejected) != 2 || rejected[0].Index != 1 || rejected[1].Index != 2 {
			t.Errorf("%s: %v, %v", service.id, rejected, err)
			continue
		}
		want := sink.Permanent
		if service.id == "Kinesis" { // it refuses no single record for its contents
			want = sink.Transient
		}
		if got := sink.Class(rejected[0].Err); got != want || !strings.Contains(rejected[0].Err.Error(), "why") {
			t.Errorf("%s: the second message: %s, %v", service.id, got, rejected[0].Err)
		}
		if got := sink.Class(rejected[1].Err); got != sink.Transient {
			t.Errorf("%s: the third message: %s, %v", service.id, got, rejected[1].Err)
		}
	}
}

// TestUnclearAnswers gets answers that do not say that the message is stored.
func TestUnclearAnswers(t *testing.T) {
	isolate(t)
	for _, service := range all {
		for _, answer := range []string{"", "{}", "<html/>", `{"Successful":[],"Failed":[],"Records":[],"Entries":[]}`} {
			target := openAt(t, service.open, service.example, fixedAnswers(t, service.kind, http.StatusOK, answer).URL)
			if rejected, err := target.Send(t.Context(), []relay.Message{relaytest.Message(target, "a", 0)}); sink.Class(err) != sink.Transient || err == nil {
				t.Errorf("%s: answer %q: %v, %v", service.id, answer, rejected, err)
			}
		}
	}
}

func TestErrorClasses(t *testing.T) {
	isolate(t)
	for _, test := range []struct {
		status int
		code   string
		class  sink.ErrorClass
		hint   string
	}{
		{500, "InternalFailure", sink.Transient, ""}, {503, "", sink.Transient, ""}, {429, "", sink.Transient, ""},
		{400, "ThrottlingException", sink.Transient, ""}, {403, "RequestThrottled", sink.Transient, ""},
		{400, "KMSThrottlingException", sink.Transient, ""}, {400, "ProvisionedThroughputExceededException", sink.Transient, ""},
		{400, "InvalidMessageContents", sink.Permanent, ""}, {400, "ValidationException", sink.Permanent, ""}, {413, "", sink.Permanent, ""},
		{400, "com.amazonaws.sqs#QueueDoesNotExist", sink.Fatal, "Create the"}, {404, "NotFound", sink.Fatal, "Create the"},
		{400, "ResourceNotFoundException", sink.Fatal, "Create the"},
		{403, "AccessDenied", sink.Fatal, "Allow the user"}, {400, "AccessDeniedException", sink.Fatal, "Allow the user"},
		{403, "AuthorizationError", sink.Fatal, "Allow the user"}, {400, "KMSDisabledException", sink.Fatal, "KMS key"},
		{400, "KMSNotFoundException", sink.Fatal, "KMS key"},
		{403, "InvalidClientTokenId", sink.Fatal, "credentials"}, {400, "UnrecognizedClientException", sink.Fatal, "credentials"},
		{403, "SignatureDoesNotMatch", sink.Fatal, "clock"}, {301, "", sink.Fatal, "region"}, {404, "", sink.Fatal, "Create the"},
	} {
		for _, service := range all {
			answer := fmt.Sprintf(`{"__type":%q,"message":"why"}`, test.code)
			if service.name == "sns" {
				answer = "<ErrorResponse><Error><Code>" + test.code + "</Code><Message>why</Message></Error><RequestId>1</RequestId></ErrorResponse>"
			}
			target := openAt(t, service.open, service.example, fixedAnswers(t, service.kind, test.status, answer).URL)
			rejected, err := target.Send(t.Context(), []relay.Message{relaytest.Message(target, "a", 0)})
			if len(rejected) == 1 {
				err = rejected[0].Err
			}
			if err == nil || sink.Class(err) != test.class || !strings.Contains(sink.Hint(err), test.hint) || !strings.Contains(err.Error(), "why") {
				t.Errorf("%s: status %d, %q: %s, %v (hint %q)", service.id, test.status, test.code, sink.Class(err), err, sink.Hint(err))
			}
			if strings.Contains(err.Error(), "secret") {
				t.Errorf("the error contains the secret key: %v", err)
			}
		}
	}
}

// TestOneSpoilsTheRequest sends to a service that refuses the whole request because of one message.
func TestOneSpoilsTheRequest(t *testing.T) {
	isolate(t)
	var stored []string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var request struct{ Records []kinesisRecord }
		text, err := io.ReadAll(r.Body)
		if err := json.Unmarshal(text, &request); err != nil {
			t.Error(err)
		}
		if err != nil || strings.Contains(string(text), `"PartitionKey":"bad"`) {
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprint(w, `{"__type":"ValidationException"}`)
			return
		}
		answers := make([]map[string]string, len(request.Records))
		for i, record := range request.Records {
			stored = append(stored, record.PartitionKey)
			answers[i] = map[string]string{"SequenceNumber": "1"}
		}
		if err := json.NewEncoder(w).Encode(map[string]any{"Records": answers}); err != nil {
			t.Error(err)
		}
	}))
	defer server.Close()
	target := openAt(t, OpenKinesis, kinesisKind.example, server.URL)
	var messages []relay.Message
	for i, key := range []string{"a", "b", "c", "bad", "d", "e", strings.Repeat("long", 100)} {
		messages = append(messages, relaytest.Message(target, key, i))
	}
	rejected, err := target.Send(t.Context(), messages)
	if err != nil || len(rejected) != 1 || rejected[0].Index != 3 || sink.Class(rejected[0].Err) != sink.Permanent {
		t.Errorf("rejected %v, %v", rejected, err)
	}
	if want := "a b c d e " + relay.Digest(messages[6].Key); strings.Join(stored, " ") != want {
		t.Errorf("stored %s, want %s", stored, want)
	}
}

// TestOtherNames sends to targets that messages name.
func TestOtherNames(t *testing.T) {
	isolate(t)
	target := openAt(t, OpenSQS, sqsKind.example, fixedAnswers(t, sqsKind, http.StatusOK, `{"Successful":[{"Id":"0"}]}`).URL)
	messages := []relay.Message{relaytest.Message(target, "a", 0), relaytest.Message(target, "b", 1), relaytest.Message(target, "c", 2)}
	messages[1].Topic, messages[2].Topic = "invoices", "../999999999999/orders"
	rejected, err := target.Send(t.Context(), messages)
	if err != nil || len(rejected) != 1 || rejected[0].Index != 2 || sink.Class(rejected[0].Err) != sink.Permanent {
		t.Errorf("rejected %v, %v", rejected, err)
	}
}

// TestDeniedNames sends to targets that messages name, and to which the credentials give no access.
func TestDeniedNames(t *testing.T) {
	isolate(t)
	for _, service := range all {
		answer := `{"__type":"AccessDeniedException","message":"why"}`
		if service.name == "sns" {
			answer = "<ErrorResponse><Error><Code>AuthorizationError</Code></Error></ErrorResponse>"
		}
		target := openAt(t, service.open, service.example, fixedAnswers(t, service.kind, http.StatusForbidden, answer).URL)
		message := relaytest.Message(target, "a", 0)
		message.Topic = "invoices"
		if rejected, err := target.Send(t.Context(), []relay.Message{message}); err != nil || len(rejected) != 1 || sink.Class(rejected[0].Err) != sink.Permanent {
			t.Errorf("%s: rejected %v, %v", service.id, rejected, err)
		}
	}
}

// TestMissingBus sends to a server that confirms events for a missing event bus, as EventBridge does.
func TestMissingBus(t *testing.T) {
	isolate(t)
	var described, stored int
	code := "ResourceNotFoundException" // of the answer to DescribeEventBus; "": the bus exists
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Amz-Target") == "AWSEvents.PutEvents" {
			stored++
			fmt.Fprint(w, `{"FailedEntryCount":0,"Entries":[{"EventId":"1"}]}`)
			return
		}
		if described++; code != "" {
			w.WriteHeader(http.StatusBadRequest)
		}
		fmt.Fprintf(w, `{"__type":%q}`, code)
	}))
	defer server.Close()
	target := openAt(t, OpenEventBridge, eventBridgeKind.example, server.URL)
	message := []relay.Message{relaytest.Message(target, "a", 0)}
	if _, err := target.Send(t.Context(), message); sink.Class(err) != sink.Fatal || !strings.Contains(sink.Hint(err), "Create the event bus") {
		t.Errorf("a missing bus: %v", err)
	}
	message[0].Topic = "invoices"
	if rejected, err := target.Send(t.Context(), message); err != nil || len(rejected) != 1 || sink.Class(rejected[0].Err) != sink.Permanent || stored > 0 {
		t.Errorf("a missing bus that the message names: %v, %v, %d stored", rejected, err, stored)
	}
	described = 0
	for _, code = range []string{"", "AccessDeniedException"} {
		for range 3 {
			if rejected, err := target.Send(t.Context(), message); err != nil || len(rejected) > 0 {
				t.Errorf("code %q: %v, %v", code, rejected, err)
			}
		}
		message[0].Topic = "" // another bus
	}
	if described != 2 || stored != 6 {
		t.Errorf("%d descriptions and %d events, want 2 and 6", described, stored)
	}
}
