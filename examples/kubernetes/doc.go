// Package kubernetes has the manifests of docs/guides/kubernetes.md, and their tests.
//
// No test uses a cluster. One validates the manifests against the schemas of Kubernetes. Another runs the daemon with
// the files, arguments and environment that the pod would have.
package kubernetes
