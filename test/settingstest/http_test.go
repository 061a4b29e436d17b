package settingstest

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/awstest"
	"github.com/lanternist/lanternist/test/devstack/tlsproxy"
)

// The recorder adds these texts to what it has received.
const (
	givenUp     = "the client has given up"
	overlapping = "another request of the relay is open"
)

// recorder answers for one service, and records the requests that have messages.
type recorder struct {
	// read returns the topic of a request, its messages as text, and the answer. The topic is "" if it has no messages.
	read func(r *http.Request, body []byte) (topic, messages, answer string)

	mu     sync.Mutex
	trials map[string]*trial
	got    map[string]string // by topic
	open   map[*trial]int
}

func (c *recorder) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // the client has given up
	}
	topic, text, answer := c.read(r, body)
	if topic != "" {
		for name, values := range r.Header {
			text += strings.ToLower(name) + ": " + strings.Trim(values[0], `"`) + "\n"
		}
		text += c.delay(r, topic)
		c.mu.Lock()
		c.got[topic] += text
		c.mu.Unlock()
	}
	if strings.HasSuffix(r.URL.Path, "/messages") {
		w.WriteHeader(http.StatusCreated)
	}
	fmt.Fprint(w, answer)
}

// delay holds a request so that a timeout or a limit of concurrency shows, and returns what it has seen.
func (c *recorder) delay(r *http.Request, topic string) (seen string) {
	c.mu.Lock()
	tr := c.trials[strings.Split(topic, "-")[0]]
	if c.open[tr]++; c.open[tr] > 1 {
		seen = overlapping
	}
	var hold time.Duration
	switch {
	case tr == nil:
	case tr.to["timeout"] != nil && c.got[topic] == "":
		hold = 25 * time.Second // less than every default
	case tr.to["concurrency"] != nil:
		hold = 500 * time.Millisecond
	}
	c.mu.Unlock()
	select {
	case <-time.After(hold):
	case <-r.Context().Done():
		seen = givenUp
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.open[tr]--
	return seen
}

// httpServices returns the services of the webhook and of the clouds.
func httpServices(t *testing.T) map[string]*service {
	awstest.Static(t)
	awstest.Roles(t, time.Hour)
	profiles := filepath.Join(t.TempDir(), "credentials")
	must(t, os.WriteFile(profiles, []byte("[other]\naws_access_key_id = profile\naws_secret_access_key = secret\n"), 0o600))
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", profiles)
	t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", profiles+".none")
	t.Setenv("PUBSUB_EMULATOR_HOST", "")
	ca := tlsproxy.NewAuthority(t)
	t.Setenv("AWS_CA_BUNDLE", ca.File)
	certificate := ca.Server(tls.NoClientCert)
	transport := http.DefaultTransport.(*http.Transport) // the targets copy it
	before := transport.Clone().TLSClientConfig
	transport.TLSClientConfig = &tls.Config{RootCAs: certificate.ClientCAs}
	t.Cleanup(func() { transport.TLSClientConfig = before })

	services := map[string]*service{}
	add := func(kind string, read func(*http.Request, []byte) (string, string, string), connect func(tr *trial, server string), probes ...probe) {
		c := &recorder{read: read, trials: map[string]*trial{}, got: map[string]string{}, open: map[*trial]int{}}
		server := httptest.NewUnstartedServer(c)
		server.TLS = certificate.Clone()
		server.StartTLS()
		t.Cleanup(server.Close)
		services[kind] = &service{
			connect: func(tr *trial) {
				c.mu.Lock()
				defer c.mu.Unlock()
				c.trials[tr.name] = tr
				connect(tr, server.URL)
			},
			received: func(name string) string {
				c.mu.Lock()
				defer c.mu.Unlock()
				return c.got[name]
			},
			probes: probes,
		}
	}
	// Every trial of a cloud has an endpoint: without it, nothing would arrive.
	endpoint := probe{"to.endpoint", func(*trial) {}}
	cloud := func(address string, key secret) func(*trial, string) {
		return func(tr *trial, server string) {
			if tr.address, tr.to["endpoint"] = fmt.Sprintf(address, tr.name), server; key != "" {
				tr.to["secret"] = key
			}
		}
	}
	option := func(name, value, effect string) probe {
		return probe{"?" + name, func(tr *trial) { tr.option(name + "=" + value); tr.wants(effect) }}
	}
	aws := func(more ...probe) []probe {
		return append(more, endpoint, option("profile", "other", "Credential=profile/"), option("role", "arn:aws:iam::1:role/relay", "Credential=temporary"),
			probe{"to.secret", func(tr *trial) { tr.to["secret"] = secret("own:key"); tr.wants("Credential=own/") }})
	}
	add("sqs", readSQS, cloud("https://sqs.eu-west-1.amazonaws.com/1/%s.fifo", ""), aws(option("region", "eu-north-1", "/eu-north-1/sqs/"))...)
	add("sns", readSNS, cloud("arn:aws:sns:eu-west-1:1:%s.fifo", ""), aws()...)
	add("kinesis", readKinesis, cloud("arn:aws:kinesis:eu-west-1:1:stream/%s", ""), aws()...)
	add("eventbridge", readEventBridge, cloud("arn:aws:events:eu-west-1:1:event-bus/%s", ""), aws(option("source", "shop", "source: shop"))...)
	add("pubsub", readPubSub, cloud("projects/shop/topics/%s", serviceAccount(t)), endpoint, option("region", "europe-west1", "europe-west1"),
		probe{"to.secret", func(tr *trial) { tr.wants("authorization: Bearer of-the-account") }})
	add("servicebus", readServiceBus, cloud("https://shop.servicebus.windows.net/%s", "policy:key"), endpoint,
		probe{"to.secret", func(tr *trial) { tr.wants("skn=policy") }},
		probe{"?max_bytes", func(tr *trial) { tr.option("max_bytes=1100"); tr.want, tr.parked = nil, "takes at most 76" }})
	add("webhook", readWebhook, func(tr *trial, server string) { tr.address = server + "/" + tr.name }, option("tenant", "a", "query: tenant=a"),
		probe{"to.endpoint", func(tr *trial) { unusedEndpoint(tr.address).change(tr) }},
		probe{"to.secret", func(tr *trial) {
			tr.to["secret"] = secret("whsec_" + strings.Repeat("a2V5", 8))
			tr.wants("webhook-signature: v1,")
		}})
	return services
}

// serviceAccount returns the key of an account of Google Cloud, whose tokens come from a server of the test.
func serviceAccount(t *testing.T) secret {
	tokens := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"access_token":"of-the-account","token_type":"Bearer","expires_in":3600}`)
	}))
	t.Cleanup(tokens.Close)
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	text, err := json.Marshal(object{
		"type": "service_account", "client_email": "relay@example.com", "token_uri": tokens.URL,
		"private_key": string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})),
	})
	must(t, err)
	return secret(text)
}

func readWebhook(r *http.Request, body []byte) (topic, messages, answer string) {
	if r.Method != http.MethodPost {
		return "", "", ""
	}
	return path.Base(r.URL.Path), fmt.Sprintf("query: %s\n%s\n", r.URL.RawQuery, body), ""
}

func readServiceBus(r *http.Request, body []byte) (topic, messages, answer string) {
	var own struct{ SessionID string }
	if json.Unmarshal([]byte(r.Header.Get("BrokerProperties")), &own) != nil {
		return "", "", "<entry/>"
	}
	return path.Base(path.Dir(r.URL.Path)), fmt.Sprintf("key: %s\n%s\n", own.SessionID, body), ""
}

func readPubSub(r *http.Request, body []byte) (topic, messages, answer string) {
	var request struct {
		Messages []struct {
			Data        []byte
			Attributes  map[string]string
			OrderingKey string
		}
	}
	if json.Unmarshal(body, &request) != nil || len(request.Messages) != 1 {
		return "", "", `{"permissions":["pubsub.topics.publish"]}`
	}
	m := request.Messages[0]
	for name, value := range m.Attributes {
		messages += name + ": " + value + "\n"
	}
	return strings.TrimSuffix(path.Base(r.URL.Path), ":publish"), fmt.Sprintf("%skey: %s\n%s\n", messages, m.OrderingKey, m.Data), `{"messageIds":["1"]}`
}

// results returns a JSON list with an entry for each message of a request.
func results(messages int) string {
	return "[" + strings.TrimSuffix(strings.Repeat("{},", messages), ",") + "]"
}

func readSQS(_ *http.Request, body []byte) (topic, messages, answer string) {
	var request struct {
		QueueURL string
		Entries  []struct {
			MessageBody, MessageGroupID string
			MessageAttributes           map[string]struct{ StringValue string }
		}
	}
	if json.Unmarshal(body, &request) != nil || len(request.Entries) == 0 {
		return "", "", "{}"
	}
	for _, e := range request.Entries {
		for name, a := range e.MessageAttributes {
			messages += name + ": " + a.StringValue + "\n"
		}
		messages += fmt.Sprintf("key: %s\n%s\n", e.MessageGroupID, e.MessageBody)
	}
	return strings.TrimSuffix(path.Base(request.QueueURL), ".fifo"), messages, `{"Successful":` + results(len(request.Entries)) + "}"
}

func readSNS(_ *http.Request, body []byte) (topic, messages, answer string) {
	form, err := url.ParseQuery(string(body))
	if err != nil || form.Get("Action") != "PublishBatch" {
		return "", "", "<answer/>"
	}
	for name := range form {
		if entry, ok := strings.CutSuffix(name, ".Message"); ok {
			messages += fmt.Sprintf("key: %s\n%s\n", form.Get(entry+".MessageGroupId"), form.Get(name))
			answer += "<member/>"
		}
		if attribute, ok := strings.CutSuffix(name, ".Name"); ok {
			messages += form.Get(name) + ": " + form.Get(attribute+".Value.StringValue") + "\n"
		}
	}
	arn := strings.TrimSuffix(form.Get("TopicArn"), ".fifo")
	return arn[strings.LastIndexByte(arn, ':')+1:], messages, "<answer><PublishBatchResult><Successful>" + answer + "</Successful></PublishBatchResult></answer>"
}

func readKinesis(_ *http.Request, body []byte) (topic, messages, answer string) {
	var request struct {
		StreamARN string
		Records   []struct {
			Data         []byte
			PartitionKey string
		}
	}
	if json.Unmarshal(body, &request) != nil || len(request.Records) == 0 {
		return "", "", "{}"
	}
	for _, r := range request.Records {
		messages += fmt.Sprintf("key: %s\n%s\n", r.PartitionKey, r.Data)
	}
	return path.Base(request.StreamARN), messages, `{"Records":` + results(len(request.Records)) + "}"
}

func readEventBridge(_ *http.Request, body []byte) (topic, messages, answer string) {
	var request struct {
		Entries []struct{ EventBusName, Source, Detail string }
	}
	if json.Unmarshal(body, &request) != nil || len(request.Entries) == 0 {
		return "", "", "{}"
	}
	for _, e := range request.Entries {
		messages += fmt.Sprintf("source: %s\n%s\n", e.Source, e.Detail)
	}
	return path.Base(request.Entries[0].EventBusName), messages, `{"Entries":` + results(len(request.Entries)) + "}"
}
