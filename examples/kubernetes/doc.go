// Package kubernetes has the manifests of docs/guides/kubernetes.md, and their tests.
//
// No test uses Kubernetes. One validates the manifests against the schemas of Kubernetes. Another runs two daemons with
// the files, arguments and environment that the pods would have.
package kubernetes
