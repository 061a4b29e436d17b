package settingstest

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/redis/go-redis/v9"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/devstack/tlsproxy"
	"github.com/lanternist/lanternist/test/natstest"
)

// nullValue stands for the value of a tombstone.
const nullValue = "the value is null"

// mutualTLS is the configuration of a server that requires a client certificate, and what a client needs for it.
type mutualTLS struct {
	server, client *tls.Config
	options        string // of an address
}

func newMutualTLS(t *testing.T) mutualTLS {
	ca := tlsproxy.NewAuthority(t)
	cert, key := ca.Issue("relay")
	client, err := outgoing.TLS{CAFile: ca.File, CertFile: cert, KeyFile: key}.Config()
	must(t, err)
	return mutualTLS{ca.Server(tls.RequireAndVerifyClientCert), client, "ca_file=" + ca.File + "&cert_file=" + cert + "&key_file=" + key}
}

// proxied returns the probe that reaches the server at host only through TLS.
func proxied(t *testing.T, host string) probe {
	files := newMutualTLS(t)
	proxy := tlsproxy.StartWith(t, host, files.server)
	return probe{"?ca_file ?cert_file ?key_file", func(tr *trial) {
		tr.address = strings.NewReplacer("://", "s://", host, proxy).Replace(tr.address)
		tr.option(files.options)
	}}
}

// passwordAsSecret returns the probe that moves the password out of the address. The server requires it.
func passwordAsSecret(password string) probe {
	return probe{"to.secret", func(tr *trial) {
		tr.address, tr.to["secret"] = strings.Replace(tr.address, ":"+password+"@", "@", 1), secret(password)
	}}
}

// kafkaService has a cluster that requires TLS with a client certificate, and a login that the options must choose.
func kafkaService(t *testing.T) *service {
	files := newMutualTLS(t)
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.TLS(files.server))
	must(t, err)
	t.Cleanup(cluster.Close)
	cluster.ControlKey(int16(kmsg.SASLHandshake), func(request kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		return request.ResponseKind(), nil, true
	})
	var mu sync.Mutex
	got, logins := map[string]string{}, ""
	cluster.ControlKey(int16(kmsg.SASLAuthenticate), func(request kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		answer, login := request.ResponseKind().(*kmsg.SASLAuthenticateResponse), string(request.(*kmsg.SASLAuthenticateRequest).SASLAuthBytes)
		if !strings.HasSuffix(login, "\x00hunter2") && !strings.Contains(login, "auth=Bearer ") {
			answer.ErrorCode = kerr.SaslAuthenticationFailed.Code
		}
		mu.Lock()
		defer mu.Unlock()
		logins += fmt.Sprintf("login: %q\n", login)
		return answer, nil, true
	})
	tokens := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"access_token":"for-%s-%s"}`, r.FormValue("scope"), r.FormValue("audience"))
	}))
	t.Cleanup(tokens.Close)
	tokenFile := filepath.Join(t.TempDir(), "token")
	must(t, os.WriteFile(tokenFile, []byte("from-the-file"), 0o600))
	reader, err := kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...), kgo.DialTLSConfig(files.client), kgo.FetchMaxWait(100*time.Millisecond),
		kgo.MetadataMinAge(100*time.Millisecond), kgo.ConsumeTopics(debeziumTopic))
	must(t, err)
	t.Cleanup(reader.Close)
	address := func(tr *trial, login, options string) {
		tr.address = "kafka://" + login + cluster.ListenAddrs()[0] + "/" + tr.name + "?tls=true&" + files.options + options
	}
	return &service{
		connect: func(tr *trial) { address(tr, "", "") },
		create: func(name string) {
			must(t, cluster.CreateTopic(name, 1, nil))
			reader.AddConsumeTopics(name)
		},
		received: func(name string) string {
			ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
			defer cancel()
			reader.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
				for _, h := range r.Headers {
					got[r.Topic] += fmt.Sprintf("%s: %s\n", h.Key, h.Value)
				}
				if got[r.Topic] += fmt.Sprintf("key: %s\ncodec: %d\n%s\n", r.Key, r.Attrs.CompressionType(), r.Value); r.Value == nil {
					got[r.Topic] += nullValue
				}
			})
			mu.Lock()
			defer mu.Unlock()
			return got[name] + logins
		},
		probes: []probe{
			unusedEndpoint(tokens.URL),
			{"?tls ?ca_file ?cert_file ?key_file", func(*trial) {}},
			{"?compression", func(tr *trial) { tr.option("compression=gzip"); tr.wants("codec: 1") }},
			{"to.secret ?sasl", func(tr *trial) {
				address(tr, "writer@", "&sasl=plain")
				tr.to["secret"] = secret("hunter2")
				tr.wants(`writer\x00hunter2`)
			}},
			{"?token_url ?scope ?audience ?extensions", func(tr *trial) {
				address(tr, "id:key@", "&sasl=oauthbearer&scope=write&audience=kafka&extensions=pool:a&token_url="+tokens.URL)
				tr.wants(`Bearer for-write-kafka\x01pool=a`)
			}},
			{"?token_file", func(tr *trial) {
				tr.option("sasl=oauthbearer&token_file=" + tokenFile)
				tr.wants("Bearer from-the-file")
			}},
		},
	}
}

// natsService has a server that requires TLS with a client certificate, and a credentials file.
func natsService(t *testing.T) *service {
	files := newMutualTLS(t)
	options := server.Options{JetStream: true, TLSConfig: files.server, TLSVerify: true, TLSTimeout: 20}
	creds := natstest.RequireCredentials(t, &options)
	host := natstest.StartWith(t, options).Addr().String()
	conn, err := nats.Connect("tls://"+host, nats.Secure(files.client), nats.UserCredentials(creds), nats.Timeout(time.Minute))
	must(t, err)
	t.Cleanup(conn.Close)
	js, err := jetstream.New(conn)
	must(t, err)
	streams := map[string]jetstream.Stream{}
	return &service{
		connect: func(tr *trial) {
			tr.address = "tls://" + host + "/" + tr.name + "?creds_file=" + creds + "&" + files.options
		},
		create: func(name string) {
			streams[name], err = js.CreateStream(t.Context(), jetstream.StreamConfig{
				Name: strings.ReplaceAll(name, ".", "-"), Subjects: []string{name}, Storage: jetstream.MemoryStorage,
			})
			must(t, err)
		},
		received: func(name string) (text string) {
			for sequence := uint64(1); ; sequence++ {
				m, err := streams[name].GetMsg(t.Context(), sequence)
				if err != nil {
					return text + err.Error()
				}
				for name, values := range m.Header {
					text += strings.ToLower(name) + ": " + values[0] + "\n"
				}
				text += string(m.Data) + "\n"
			}
		},
		probes: append(withoutLogin("tls://"+host), probe{"?creds_file ?ca_file ?cert_file ?key_file", func(*trial) {}}),
	}
}

func rabbitService(t *testing.T) *service {
	address := devstack.RabbitMQ(t).URL()
	u, err := url.Parse(address)
	must(t, err)
	password, _ := u.User.Password()
	connection, err := amqp.Dial(address)
	must(t, err)
	t.Cleanup(func() { _ = connection.Close() })
	channel, err := connection.Channel()
	must(t, err)
	create := func(name string) {
		_, err := channel.QueueDeclare(name, true, false, false, false, nil)
		must(t, err)
	}
	// exchange routes the events of some types to the trial's queue.
	exchange := func(tr *trial, types string) {
		create(tr.name)
		must(t, channel.ExchangeDeclare(tr.name, "topic", true, false, false, false, nil))
		must(t, channel.QueueBind(tr.name, types, tr.name, false, nil))
		tr.address = address + "?exchange=" + tr.name
	}
	got := map[string]string{}
	return &service{
		connect: func(tr *trial) { tr.address = address + "?queue=" + tr.name },
		create:  create,
		received: func(name string) string {
			for {
				m, ok, err := channel.Get(name, true)
				if !ok {
					return fmt.Sprint(got[name], err)
				}
				for header, value := range m.Headers {
					got[name] += fmt.Sprintf("%s: %s\n", header, value)
				}
				got[name] += fmt.Sprintf("content-type: %s\n%s\n", m.ContentType, m.Body)
			}
		},
		probes: []probe{
			unusedEndpoint("amqp://" + u.Host), passwordAsSecret(password), proxied(t, u.Host), {"?queue", func(*trial) {}},
			{"?exchange", func(tr *trial) { exchange(tr, "order.placed"); tr.want, tr.parked = []string{first}, "NO_ROUTE" }},
			{"?mandatory", func(tr *trial) { exchange(tr, "order.placed"); tr.option("mandatory=false"); tr.omits(second) }},
		},
	}
}

func redisService(t *testing.T) *service {
	address := devstack.PrivateStack(t, servers.Options{Redis: &servers.RedisOptions{Program: "redis-server"}}).Redis()
	options, err := redis.ParseURL(address)
	must(t, err)
	reader := redis.NewClient(options)
	t.Cleanup(func() { must(t, reader.Close()) })
	return &service{
		connect: func(tr *trial) { tr.address = address + "?stream=" + tr.name },
		received: func(name string) (text string) {
			entries, err := reader.XRange(t.Context(), name, "-", "+").Result()
			for _, entry := range entries {
				for field, value := range entry.Values {
					text += fmt.Sprintf("%s: %s\n", field, value)
				}
			}
			return fmt.Sprint(text, err)
		},
		probes: append(withoutLogin(address), proxied(t, options.Addr), probe{"?stream", func(*trial) {}},
			probe{"?maxlen", func(tr *trial) {
				for i := range 300 { // Redis removes whole nodes of 100 entries
					must(t, reader.XAdd(t.Context(), &redis.XAddArgs{Stream: tr.name, Values: []any{"old", i}}).Err())
				}
				tr.option("maxlen=10")
				tr.omits("old: 0\n")
			}},
			probe{"?replicas", func(tr *trial) { // there is none, so the first event is never confirmed
				tr.option("replicas=1")
				tr.want, tr.not, tr.repeated = nil, []string{second}, "id: "+first
			}}),
	}
}
