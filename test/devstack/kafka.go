package devstack

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/servers"
)

// KafkaVersion is the version of the server that Kafka starts.
const KafkaVersion = "4.4.0"

const (
	kafkaPassword = "a password/with=special+characters"
	kafkaLogins   = `listener.name.login.sasl.enabled.mechanisms=PLAIN,OAUTHBEARER
listener.name.login.oauthbearer.sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="broker";
listener.name.login.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_writer="` + kafkaPassword + `";
`
)

// KafkaServer is an Apache Kafka with one broker. Its URL is such as kafka://127.0.0.1:9092.
type KafkaServer struct{ *OwnServer }

// LoginURL returns the address that requires a login: the user writer with the mechanism PLAIN, or an unsigned token
// with OAUTHBEARER.
func (s *KafkaServer) LoginURL() string {
	return (&url.URL{Scheme: "kafka", User: url.UserPassword("writer", kafkaPassword), Host: servers.Loopback(s.Ports()[2])}).String()
}

// Kafka starts a server for one test. It ends with the test.
func Kafka(t testing.TB) *KafkaServer { return KafkaBehind(t, "") }

// KafkaBehind is Kafka for clients that connect through a proxy. The server tells them to use the proxy's address, as
// host:port. Only LoginURL leads to the server itself.
func KafkaBehind(t testing.TB, proxy string) *KafkaServer {
	return &KafkaServer{ownServer(t, "Kafka", func(ctx context.Context, h *servers.Host) (*servers.Daemon, error) {
		return newKafka(ctx, h, proxy)
	})}
}

// StartKafka is the servers.Starter of Kafka.
func StartKafka(ctx context.Context, h *servers.Host) (*servers.Daemon, error) {
	return newKafka(ctx, h, "")
}

func newKafka(ctx context.Context, h *servers.Host, proxy string) (*servers.Daemon, error) {
	java, libraries, err := servers.JavaProgram(ctx, h, "org.apache.kafka:kafka_2.13:"+KafkaVersion, "org.slf4j:slf4j-simple:1.7.36")
	if err != nil {
		return nil, err
	}
	dir, err := h.Subdir("kafka")
	if err != nil {
		return nil, err
	}
	k := kafka{java: java, libraries: libraries, dir: dir, proxy: proxy}
	if err := k.format(h.Account); err != nil {
		return nil, fmt.Errorf("kafka: %w", err)
	}
	return servers.StartDaemon(ctx, h, servers.Spec{
		Name:        "kafka",
		Dir:         dir,
		Ports:       3,
		Command:     k.command,
		Ready:       k.ready,
		URL:         func(ports []int) string { return "kafka://" + servers.Loopback(ports[0]) },
		ReadyWithin: 3 * time.Minute,
		StopWithin:  30 * time.Second,
	})
}

// kafka is a broker that is its own controller.
type kafka struct {
	java, libraries, dir string
	proxy                string // address for clients; "": the server's own
	cluster              string // its id distinguishes this server from another one on the port
}

// format writes what Kafka's own command "storage format" writes. That would start a second JVM.
func (k *kafka) format(acc *servers.Account) error {
	id := make([]byte, 16)
	rand.Read(id) // it never fails
	k.cluster = base64.RawURLEncoding.EncodeToString(id)
	data := filepath.Join(k.dir, "data")
	if err := os.Mkdir(data, 0o700); err != nil {
		return fmt.Errorf("make folder: %w", err)
	}
	properties := "version=1\nnode.id=1\ncluster.id=" + k.cluster + "\n"
	return errors.Join(
		os.WriteFile(filepath.Join(data, "meta.properties"), []byte(properties), 0o600),
		os.WriteFile(filepath.Join(k.dir, "server.properties"), []byte(kafkaLogins), 0o600), // command has the other settings
		acc.OwnAll(k.dir),
	)
}

func (k *kafka) command(ports []int) *exec.Cmd {
	args := append(servers.JavaQuickStart(),
		"-Xmx256m", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Djava.io.tmpdir="+k.dir,
		"-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", filepath.Join(k.libraries, "*"), "kafka.Kafka", filepath.Join(k.dir, "server.properties"),
	)
	broker, controller, login := servers.Loopback(ports[0]), servers.Loopback(ports[1]), servers.Loopback(ports[2])
	for _, setting := range []string{
		"process.roles=broker,controller", "node.id=1", "controller.quorum.voters=1@" + controller,
		"listeners=PLAINTEXT://" + broker + ",CONTROLLER://" + controller + ",LOGIN://" + login,
		"advertised.listeners=PLAINTEXT://" + cmp.Or(k.proxy, broker) + ",LOGIN://" + login,
		"controller.listener.names=CONTROLLER", "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,LOGIN:SASL_PLAINTEXT",
		"log.dirs=" + filepath.Join(k.dir, "data"), "auto.create.topics.enable=false", "log.cleaner.dedupe.buffer.size=4194304",
		"offsets.topic.replication.factor=1", "offsets.topic.num.partitions=1", "group.initial.rebalance.delay.ms=0",
		"broker.session.timeout.ms=2000", "broker.heartbeat.interval.ms=500", // after a kill, the broker is accepted again soon
	} {
		args = append(args, "--override", setting)
	}
	return exec.Command(filepath.Join(k.java, "bin", "java"), args...)
}

// metadataRequest is version 4 of the request Metadata, for no topic: its size, key, version and number, an empty name
// of the client, an empty list, and false. With a client library, every test that imports this package would link it.
const metadataRequest = "\x00\x00\x00\x0f" + "\x00\x03" + "\x00\x04" + "\x00\x00\x00\x01" + "\x00\x00" + "\x00\x00\x00\x00" + "\x00"

func (k *kafka) ready(ctx context.Context, ports []int, _ int) error {
	return servers.Probe(ctx, ports[0], metadataRequest, func(answer io.Reader) error {
		var head struct{ Size, Number, Throttle, Brokers uint32 }
		if err := binary.Read(answer, binary.BigEndian, &head); err != nil {
			return err
		}
		rest, err := io.ReadAll(io.LimitReader(answer, int64(head.Size)-12))
		switch {
		case err != nil:
			return err
		case !bytes.Contains(rest, []byte(k.cluster)):
			return errors.New("another cluster answers on the port")
		case head.Brokers == 0:
			return errors.New("the broker is not registered yet")
		}
		return nil
	})
}
