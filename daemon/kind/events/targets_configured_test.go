package events

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/redis/go-redis/v9"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/awstest"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/natstest"
	"github.com/lanternist/lanternist/test/relaytest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// changedFile returns settings in which FILE refers to a file. That had one text when they were read, and now another.
func changedFile(t *testing.T, to, before, after string) *config.Relay {
	file := filepath.Join(t.TempDir(), "secret")
	must(t, os.WriteFile(file, []byte(before), 0o600))
	text := "source: {url: 'postgres://127.0.0.1/shop', tables: [public.*]}\nevents: {consumers: {a: {to: " +
		strings.ReplaceAll(to, "FILE", "${file:"+file+"}") + "}}}"
	cfg, err := config.Parse(file+".yaml", []byte(text), os.LookupEnv)
	must(t, err)
	must(t, os.WriteFile(file, []byte(after), 0o600))
	return cfg.Events.Consumers["a"].To
}

// rotated opens a target whose FILE has changed from "old1" to "new1".
func rotated(t *testing.T, to string) relay.Target {
	target, err := openConfiguredTarget(t.Context(), changedFile(t, to, "old1", "new1"))
	must(t, err)
	t.Cleanup(func() { must(t, target.Close()) })
	return target
}

func send(t *testing.T, target relay.Target, number int) error {
	rejected, err := target.Send(t.Context(), []relay.Message{relaytest.Message(target, fmt.Sprint(number), number)})
	if len(rejected) > 0 {
		return rejected[0].Err
	}
	return err
}

func TestRenewedAddressKeepsItsPlace(t *testing.T) {
	for _, c := range []struct{ before, after, want string }{
		{"amqp://a:1@one/v?queue=q", "amqps://b:2@two/w?queue=r", "amqp://b:2@one/v?queue=q"},
		{"kafka://a:1@one:1,two:1/t", "kafka://a:2@one:1/u", "kafka://a:2@one:1,two:1/t"},
		{"projects/a/topics/one", "projects/a/topics/two", "projects/a/topics/one"},
		{"https://one/a", "https://u:p@one/b?token=c", "https://u:p@one/b?token=c"},
		{"https://one/a", "https://two/a", "needs lanternist apply"},
		{"https://one/a", "", "is empty"},
	} {
		address, err := readAgain(changedFile(t, "'FILE'", c.before, c.after))
		if err == nil && address.URL != c.want || err != nil && !strings.HasSuffix(err.Error(), c.want) {
			t.Errorf("%+v: %s, %v", c, address.URL, err)
		}
	}
}

func TestRotationAtWebhook(t *testing.T) {
	for to, refusal := range map[string]int{
		"'URL/FILE'": http.StatusGone, "{webhook: 'URL', secret_headers: {Token: 'FILE'}}": http.StatusUnauthorized,
		"{webhook: 'URL', secret: 'whsec_FILE'}": http.StatusBadRequest,
	} {
		var valid atomic.Value
		var accepted atomic.Int32
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			want := valid.Load().(string)
			key, _ := base64.StdEncoding.DecodeString(want)
			mac := hmac.New(sha256.New, key)
			fmt.Fprintf(mac, "%s.%s.", r.Header.Get("Webhook-Id"), r.Header.Get("Webhook-Timestamp"))
			io.Copy(mac, r.Body)
			signed := r.Header.Get("Webhook-Signature") == "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil))
			if !signed && r.URL.Path != "/"+want && r.Header.Get("Token") != want {
				w.WriteHeader(refusal)
			} else if accepted.Add(1) == 50 {
				valid.Store("new1")
			}
		}))
		t.Cleanup(server.Close)
		valid.Store("old1")
		target := rotated(t, strings.Replace(to, "URL", server.URL, 1))
		var senders sync.WaitGroup
		for sender := range 16 {
			senders.Go(func() {
				for i := range 10 {
					if err := send(t, target, sender*10+i); err != nil {
						t.Errorf("%s: %v", to, err)
					}
				}
			})
		}
		if senders.Wait(); accepted.Load() != 160 {
			t.Errorf("%s: %d of 160 messages were accepted", to, accepted.Load())
		}
	}
}

func TestRotationAtRedis(t *testing.T) {
	stack := devstack.PrivateStack(t, servers.Options{Redis: &servers.RedisOptions{Program: "redis-server"}})
	address := strings.TrimPrefix(stack.Redis(), "redis://")
	admin := redis.NewClient(&redis.Options{Addr: address})
	defer admin.Close()
	target := rotated(t, "'redis://app:FILE@"+address+"?stream=orders'")
	for i, password := range []string{"old1", "new1"} {
		must(t, admin.Do(t.Context(), "ACL", "SETUSER", "app", "on", "resetpass", ">"+password, "~*", "+@all").Err())
		must(t, admin.Do(t.Context(), "CLIENT", "KILL", "USER", "app").Err())
		deliver(t, target, i)
	}
	if n := admin.XLen(t.Context(), "orders").Val(); n != 2 {
		t.Errorf("the stream has %d of 2 messages", n)
	}
}

// deliver repeats a message after transient errors, as a relay does.
func deliver(t *testing.T, target relay.Target, number int) {
	devstack.Eventually(t, time.Minute, func() error {
		err := send(t, target, number)
		if err != nil && sink.Class(err) != sink.Transient {
			t.Fatal(err)
		}
		return err
	})
}

func TestRotationAtNATS(t *testing.T) {
	server, require := natstest.StartWithSecret(t, "old1")
	conn, err := nats.Connect(server.ClientURL(), nats.Token("old1"), nats.NoReconnect(), nats.Timeout(time.Minute))
	must(t, err)
	defer conn.Close()
	js, err := jetstream.New(conn)
	must(t, err)
	_, err = js.CreateStream(t.Context(), jetstream.StreamConfig{Name: "orders"})
	must(t, err)
	target := rotated(t, fmt.Sprintf("'nats://app:FILE@%s/orders'", server.Addr()))
	deliver(t, target, 1)
	require("new1")
	deliver(t, target, 2)
}

func TestRotationAtKafka(t *testing.T) {
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "orders"))
	must(t, err)
	t.Cleanup(cluster.Close)
	cluster.ControlKey(int16(kmsg.SASLHandshake), func(request kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		return request.ResponseKind(), nil, true
	})
	cluster.ControlKey(int16(kmsg.SASLAuthenticate), func(request kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		answer := kmsg.NewPtrSASLAuthenticateResponse()
		answer.Version = request.GetVersion()
		if !strings.HasSuffix(string(request.(*kmsg.SASLAuthenticateRequest).SASLAuthBytes), "\x00new1") {
			answer.ErrorCode = kerr.SaslAuthenticationFailed.Code
		}
		return answer, nil, true
	})
	must(t, send(t, rotated(t, "'kafka://app:FILE@"+cluster.ListenAddrs()[0]+"/orders?sasl=plain'"), 1))
}

func TestRotationAtAWS(t *testing.T) {
	awstest.Static(t)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.Contains(r.Header.Get("Authorization"), "Credential=new1/") {
			http.Error(w, `{"__type":"UnrecognizedClientException"}`, http.StatusBadRequest)
			return
		}
		fmt.Fprint(w, `{"Records":[{"SequenceNumber":"1","ShardId":"a"}]}`)
	}))
	t.Cleanup(server.Close)
	to := "{kinesis: 'arn:aws:kinesis:eu-central-1:123456789012:stream/orders', secret: 'FILE:key', endpoint: '" + server.URL + "'}"
	must(t, send(t, rotated(t, to), 1))
}
