package natsproc

import (
	"encoding/json"
	"fmt"
	"io"
	"net/url"
	"os"

	"github.com/nats-io/nats-server/v2/server"
)

// variable is the environment variable with the settings of a child.
const variable = "LANTERNIST_NATS_CHILD"

const host = "127.0.0.1"

// settings describe one server.
type settings struct {
	Name, Dir string
	Port      int
	RoutePort int   // 0: it is alone
	Routes    []int // the route ports of all servers
}

func init() {
	text := os.Getenv(variable)
	if text == "" {
		return
	}
	code := 0
	if err := serve(text); err != nil {
		fmt.Fprintln(os.Stderr, "NATS server:", err)
		code = 1
	}
	os.Exit(code) //nolint:forbidigo // a child must not run the program
}

// serve runs a server until standard input ends.
func serve(text string) error {
	var s settings
	if err := json.Unmarshal([]byte(text), &s); err != nil {
		return err
	}
	options := &server.Options{
		ServerName: s.Name, Host: host, Port: s.Port, NoLog: true, NoSigs: true, JetStream: true, StoreDir: s.Dir, SyncAlways: true,
	}
	if s.RoutePort != 0 {
		options.Cluster = server.ClusterOpts{Name: "test", Host: host, Port: s.RoutePort, NoAdvertise: true}
	}
	for _, port := range s.Routes {
		options.Routes = append(options.Routes, &url.URL{Scheme: "nats", Host: loopback(port)})
	}
	running, err := server.NewServer(options)
	if err != nil {
		return err
	}
	running.Start()
	_, err = io.Copy(io.Discard, os.Stdin)
	return err
}
