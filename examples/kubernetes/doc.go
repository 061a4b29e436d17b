// Package kubernetes has the Helm chart of docs/guides/kubernetes.md in the folder chart, and its tests.
//
// A restart does not change the views of a cluster, and leaves it without a leader if shared settings have changed. So
// the chart updates one ConfigMap in place, and a Job applies it. The kubelet updates the files of a running pod only
// after a minute or two, and an earlier apply would succeed without a change. The Job is a new pod with the new files,
// and `apply --await-files` waits until the daemon has the same. This needs no shell and no access to the API server.
//
// The Job of `apply --prepare` needs the new files in the daemon, too, so it is also a post-upgrade hook. A pre-upgrade
// hook could update the ConfigMap only by making it a hook, which Helm neither rolls back nor uninstalls.
//
// No test runs a pod. The tests run processes with the files, arguments and environment of the rendered pods.
// `make release-test` also installs the packed chart on a real API server.
package kubernetes
