package webhook

import (
	"strings"
	"testing"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/relaytest"
)

// TestSignatures checks the example of the library, and that requests have a signature by each of several secrets.
func TestSignatures(t *testing.T) {
	opened, err := Open(t.Context(), relay.Address{URL: "https://partner.example", Secret: testSecret + " whsec_c2Vjb25k"})
	if err != nil {
		t.Fatal(err)
	}
	at, body := time.Unix(1614265330, 0), []byte(`{"test": 2432232314}`)
	header, err := opened.(*target).header(&relay.Message{ID: "msg_p5jXN8AQM9LWM0D4loKWxJek", Body: body}, at)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := header.Get("webhook-signature"), "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE= v1,"; !strings.HasPrefix(got, want) {
		t.Errorf("the signatures are %s, want %s…", got, want)
	}
	for _, one := range []string{testSecret, "whsec_c2Vjb25k"} {
		receiver, err := standardwebhooks.NewWebhook(one)
		if err != nil {
			t.Fatal(err)
		}
		if err := receiver.VerifyIgnoringTimestamp(body, header); err != nil {
			t.Errorf("%s: %v", one, err)
		}
	}
}

func TestMessageID(t *testing.T) {
	for id, want := range map[string]string{
		"66053d1c2b7a0001-0000000016b37480-0":               "66053d1c2b7a0001-0000000016b37480-0",
		"66053d1c2b7a0001-0000000016b37480-0-order.shipped": "66053d1c2b7a0001-0000000016b37480-0-order%2Eshipped",
		"größe 1%\n": "gr%C3%B6%C3%9Fe%201%25%0A",
	} {
		if got := messageID(id); got != want {
			t.Errorf("%q is sent as %q, want %q", id, got, want)
		}
	}
}

func TestHeaderWithLineBreak(t *testing.T) {
	target := newReceiver(t).open()
	defer target.Close()
	messages := []relay.Message{relaytest.Message(target, "a", 1), relaytest.Message(target, "b", 2)}
	messages[0].Headers = append(messages[0].Headers, relay.Header{Name: "ce-subject", Value: "a\r\nb: c"})
	rejected, err := target.Send(t.Context(), messages)
	if err != nil || len(rejected) != 1 || rejected[0].Index != 0 || sink.Class(rejected[0].Err) != sink.Permanent {
		t.Errorf("rejected %v, %v", rejected, err)
	}
}

func TestSignedEventIsInTheBody(t *testing.T) {
	for _, c := range []struct {
		secret string
		mode   relay.Mode
		prefix string // of the headers with attributes
	}{{testSecret, "", ""}, {testSecret, relay.Binary, "ce-"}, {"", "", "ce-"}} {
		opened, err := Open(t.Context(), relay.Address{URL: "https://partner.example", Secret: c.secret, Mode: c.mode})
		if err != nil {
			t.Fatal(err)
		}
		if got := opened.Capabilities().Binding.Prefix; got != c.prefix {
			t.Errorf("%+v: attributes are in the headers %q", c, got)
		}
	}
}
