package devstack

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/lanternist/lanternist/internal/servers"
)

const (
	// RabbitMQVersion is the version of the server that RabbitMQ starts.
	RabbitMQVersion = "4.2.5"
	// RabbitMQMaxBytes is the largest message that it accepts.
	RabbitMQMaxBytes = 1_000_000
)

// RabbitMQ starts a server for one test. Its URL has a user that may do everything. It ends with the test.
func RabbitMQ(t testing.TB) *OwnServer { return ownServer(t, "RabbitMQ", StartRabbitMQ) }

// StartRabbitMQ is the servers.Starter of RabbitMQ. Its URL has a user that may do everything.
func StartRabbitMQ(ctx context.Context, h *servers.Host) (*servers.Daemon, error) {
	installed, err := servers.CondaPackage(ctx, h, "rabbitmq-server", RabbitMQVersion)
	if err != nil {
		return nil, err
	}
	dir, err := h.Subdir("rabbitmq")
	if err != nil {
		return nil, err
	}
	r := rabbitMQ{installed: installed, dir: dir, password: rand.Text()}
	if err := r.configure(h.Account); err != nil {
		return nil, fmt.Errorf("rabbitmq: %w", err)
	}
	return servers.StartDaemon(ctx, h, servers.Spec{
		Name:        "rabbitmq",
		Dir:         dir,
		Ports:       3,
		Command:     r.command,
		Ready:       r.ready,
		URL:         r.url,
		ReadyWithin: 5 * time.Minute,
		StopWithin:  30 * time.Second,
	})
}

type rabbitMQ struct{ installed, dir, password string }

func (r rabbitMQ) path(name string) string { return filepath.Join(r.dir, name) }

func (r rabbitMQ) configure(acc *servers.Account) error {
	settings := fmt.Sprintf("default_user = lanternist\ndefault_pass = %s\nmax_message_size = %d\ndisk_free_limit.absolute = 1MB\nlog.file = false\nlog.console = true\nlog.console.level = warning\n",
		r.password, RabbitMQMaxBytes)
	return errors.Join(
		os.WriteFile(r.path("rabbitmq.conf"), []byte(settings), 0o600),
		os.WriteFile(r.path("enabled_plugins"), []byte("[]."), 0o600),
		acc.OwnAll(r.dir),
	)
}

// command returns the command of the server's script, which becomes the Erlang virtual machine. Erlang would also start
// the daemon epmd, which tells other nodes the node's port, and which nobody ends. So the port is an argument, and
// nothing listens on the port of epmd.
func (r rabbitMQ) command(ports []int) *exec.Cmd {
	const node = "lanternist@localhost"
	cmd := exec.Command(filepath.Join(r.installed, "lib", "rabbitmq", "sbin", "rabbitmq-server"))
	cmd.Env = []string{
		"PATH=" + filepath.Join(r.installed, "bin") + ":" + os.Getenv("PATH"),
		"RUNNING_UNDER_SYSTEMD=true", // the script is replaced by the server, and does not wait for it
		"RABBITMQ_NODENAME=" + node, "RABBITMQ_NODE_IP_ADDRESS=127.0.0.1", "RABBITMQ_NODE_PORT=" + strconv.Itoa(ports[0]),
		"RABBITMQ_CONFIG_FILE=" + r.path("rabbitmq.conf"), "RABBITMQ_ENABLED_PLUGINS_FILE=" + r.path("enabled_plugins"),
		"RABBITMQ_MNESIA_BASE=" + r.path("data"), "RABBITMQ_LOG_BASE=" + r.path("log"),
		"RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS=-sname " + node + " -erl_epmd_port " + strconv.Itoa(ports[1]) + " -kernel inet_dist_use_interface {127,0,0,1} +S 1:1",
		"ERL_ZFLAGS=-start_epmd false", "ERL_EPMD_PORT=" + strconv.Itoa(ports[2]), // also for the programs that the server starts
	}
	return cmd
}

func (r rabbitMQ) url(ports []int) string {
	return "amqp://lanternist:" + r.password + "@" + servers.Loopback(ports[0])
}

// ready logs in with the password that no other server has.
func (r rabbitMQ) ready(_ context.Context, ports []int, _ int) error {
	conn, err := amqp.Dial(r.url(ports))
	if err != nil {
		return err
	}
	return conn.Close()
}
