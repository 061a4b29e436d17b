// Package plan compares what is deployed with what a configuration asks for, and returns what has
// to be done. A plan lists the tables, the indexes of the mirror and the views that are added, rebuilt or removed. For
// views it has the reason. It also lists the consumers, relays, queues and processes that are added, changed or
// removed.
//
// The package does no I/O. A Deployment describes either side, and New compares two of them. The same two always give
// the same Plan, in the same order. The caller provides the sizes of tables and the generations that exist. Other
// packages read configurations and carry out plans.
package plan
