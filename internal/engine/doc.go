// Package engine runs a deployment, and stops it in order.
//
// Package stores opens what is stored, without writing. A Deployment then becomes its writer. Package capture reads the
// source into the journal. The reconciler keeps the views and the other deployed objects running, and a Daemon connects
// these parts with the API.
//
// What is deployed is in a state. A changed configuration or table sets the target in it, and reconcile runs the steps
// that reach this target. Kinds open the objects other than views, and see only the host.
package engine
