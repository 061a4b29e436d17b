// Package daemon runs a deployment, and stops it in order.
//
// Package stores opens what is stored, without writing. A Deployment then becomes its writer. Package capture reads the
// source into the journal. The reconciler keeps the views and the other deployed objects running, and a Daemon connects
// these parts with the API.
//
// What is deployed is in a state. A changed configuration or table sets the target in it, and reconcile runs the steps
// that reach this target. Kinds open the objects other than views. Those in the packages below kind see only a
// kind.Host. No package below this one imports it, except node.
//
// The other packages of this folder:
//
//	config           the settings of lanternist.yaml, their defaults and their checks
//	stores, sinks    open what is stored, without writing; commands use them, too
//	capture          checks that the stores belong to the source, reads it, and is the only writer of the journal
//	follow           what the names in the files mean after migrations, and whether one came before a token
//	used, sensitive  which columns are stored, and which look like secrets
//	callers          the keys, issuers and rules in force
//	kind             the contract of deployed objects; events, processes and past implement it
//	schedule         runs steps in goroutines, under named locks
//	resources        fits the process to its memory and its open files
//	node             runs a deployment as leader or follower of a cluster; cluster.go has the border
//	front, shared    the port of a node; the configuration that all nodes have in common
//
// The folder may import httpapi and the folders below it in ARCHITECTURE.md.
package daemon
