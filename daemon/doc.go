// Package daemon runs a deployment, and stops it in order.
//
// Package stores opens what is stored, without writing. A Deployment then becomes its writer. Package capture reads the
// source into the journal. The reconciler keeps the views and the other deployed objects running, and a Daemon connects
// these parts with the API.
//
// What is deployed is in a state. A changed configuration or table sets the target in it, and reconcile runs the steps
// that reach this target. Kinds open the objects other than views. Those in the packages events, processes and past see
// only a kind.Host. Package callers has the keys and rules in force.
//
// Package node runs the engine in a cluster; cluster.go has the border. No other package below this one imports it.
package daemon
