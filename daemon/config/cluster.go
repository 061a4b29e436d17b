package config

import (
	"maps"
	"net"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Cluster makes the daemon one of several nodes of a deployment. It requires Journal.URL.
type Cluster struct {
	// Node is this node's name, which no other node may have. Default: the host name.
	Node string `yaml:"node"`
	// Address is the URL at which the other nodes reach this node's API. Default: made from HTTP.Listen.
	Address string `yaml:"address"`
	// CAFile is a PEM file with the authority that signed the other nodes' certificates. Default the system's.
	CAFile string `yaml:"ca_file"`
	// Timeout is how long a node may send no heartbeat before another one takes its duties. Default 2.5s.
	Timeout Duration `yaml:"timeout"`
	// Views has the preferred node of views. Default none: all views run on the leader.
	Views map[string]string `yaml:"views"`
}

// Limits of cluster.timeout. A heartbeat is a commit in the state database, and five must fit into the timeout.
const (
	clusterTimeoutLeast = Duration(500 * time.Millisecond)
	clusterTimeoutMost  = Duration(5 * time.Minute)
)

var nodePattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)

const nodeForm = "a node's name has at most 63 letters, digits, dots, hyphens and underscores, and begins with a letter or digit"

// setDefaults leaves a setting empty if its default cannot be determined. validateCluster reports that.
func (c *Cluster) setDefaults(h HTTP) {
	machine, err := os.Hostname()
	if err != nil {
		machine = ""
	}
	or(&c.Node, machine)
	or(&c.Address, listenAddress(h, machine))
	c.Address = strings.TrimRight(c.Address, "/")
	or(&c.Timeout, Duration(2500*time.Millisecond))
}

// listenAddress returns the URL of the API on a machine, or "" if its host or port is not known before it listens.
func listenAddress(h HTTP, machine string) string {
	host, port, err := net.SplitHostPort(h.Listen)
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = machine
	}
	if err != nil || host == "" || port == "" || port == "0" {
		return ""
	}
	if h.TLSCert != "" {
		return "https://" + net.JoinHostPort(host, port)
	}
	return "http://" + net.JoinHostPort(host, port)
}

func (p *parser) validateCluster(all *Config) {
	c := all.Cluster
	if c == nil {
		if line, ok := p.lines["cluster"]; ok && !p.refused["cluster"] {
			p.add(line, "cluster has no value; write cluster: {} for a node with the default settings, or remove the line")
		}
		return
	}
	if all.Journal.URL.IsZero() && !p.refused["journal.url"] {
		p.add(p.line("cluster"), "cluster needs a journal that all nodes share; set journal.url to a Postgres database or to NATS servers, "+
			"and copy an existing journal there with: lanternist journal move")
	}
	if all.Archive != nil && strings.HasPrefix(strings.ToLower(all.Archive.URL.Reveal()), "file:") {
		p.add(p.line("archive.url"), "archive.url is a folder, which the other nodes of the cluster cannot read; use s3://, gs:// or azblob://")
	}
	if !nodePattern.MatchString(c.Node) {
		p.addAt("cluster.node", "cluster.node is %q: %s", c.Node, nodeForm)
	}
	if c.Timeout < clusterTimeoutLeast || c.Timeout > clusterTimeoutMost {
		p.add(p.line("cluster.timeout"), "cluster.timeout is %v; it must be between 500ms and 5m", c.Timeout)
	}
	for _, view := range slices.Sorted(maps.Keys(c.Views)) {
		if node := c.Views[view]; !nodePattern.MatchString(node) {
			p.addAt("cluster.views."+view, "cluster.views.%s is %q: %s", view, node, nodeForm)
		}
	}
	p.validateNodeAddress(all)
}

// validateNodeAddress checks that other nodes can use the address. It is stored and shown, so it may have no secret.
func (p *parser) validateNodeAddress(all *Config) {
	const example = "http://node-a.internal:8080"
	u, err := url.Parse(all.Cluster.Address)
	switch {
	case all.Cluster.Address == "":
		p.missing("cluster.address", "the URL at which other nodes reach this one, for example "+example+"; it does not follow from http.listen")
	case err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.User != nil || u.RawQuery != "" || u.Fragment != "":
		p.addAt("cluster.address", "cluster.address must be http:// or https:// and a host, without user or query, for example %s", example)
	case net.ParseIP(u.Hostname()).IsUnspecified() || u.Port() == "0":
		p.addAt("cluster.address", "cluster.address is %q, to which no other node can connect; write this machine's name and port, for example %s", all.Cluster.Address, example)
	case p.lines["cluster.address"] == 0 && isLoopback(u.Hostname()) && isRemote(all.Journal.URL.Reveal()) && !p.refused["journal.url"]:
		p.addAt("http.listen", "http.listen is %q, which nodes on other machines cannot reach; listen on another address, such as 0.0.0.0:8080. "+
			"If all nodes run on this machine, set cluster.address: %s", all.HTTP.Listen, all.Cluster.Address)
	}
}

// isRemote reports whether the first server of a URL is on another machine.
func isRemote(address string) bool {
	first, _, _ := strings.Cut(address, ",")
	u, err := url.Parse(first)
	return err == nil && u.Hostname() != "" && !isLoopback(u.Hostname())
}
