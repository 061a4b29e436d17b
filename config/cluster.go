package config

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
