// Package kind is the contract between the daemon and the kinds of deployed objects other than views, such as relays.
//
// A kind reads its settings as a Kind, and is opened as a Service. It sees the deployment only through a Host, and
// cannot change its State. If apply can change its objects, an ObjectKind turns a configuration into a Definition for
// each, which opens an Instance. The daemon decides when instances are opened, replaced and removed.
package kind
