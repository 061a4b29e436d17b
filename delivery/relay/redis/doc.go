// Package redis is the target that appends to streams of Redis and compatible servers.
//
// The URL is
//
//	redis://[user:password@]host:port/db?stream=NAME&maxlen=N&replicas=N
//
// and begins with rediss:// for TLS. The options are
//
//	stream    the key of the stream. It can be left out if the relay has a topic. The first event creates the stream.
//	maxlen    about how many entries the stream keeps. Redis then removes the oldest ones, even if no consumer has read
//	          them. 0 keeps all, until Redis has no more memory. Default: the stream keeps a million entries, and all
//	          from the first that a consumer group has not acknowledged. Without a group, it keeps all.
//	replicas  how many replicas must have an event before it counts as stored. Without them, a failover can lose events.
//	          Default 0.
//	ca_file   PEM file of the authority that signed the server's certificate. Default: the system's authorities.
//
// cert_file and key_file are the PEM files of a client certificate, for servers that require one.
//
// Each entry has the fields id, type, subject, key, content-type and body. The body is a CloudEvent in JSON.
//
// An event can be sent again after an interruption. Redis 8.6 and later then store it once if only the connection was
// broken, or Redis was restarted. Older servers, and all with the option replicas, store it again, and so do all servers
// after a crash of Lanternist. Then all later events of the same key are repeated, too. Consumers recognize a repeated
// event by the field id.
//
// With ACLs, the user needs the commands XADD and PING, WAIT for replicas, SELECT for a database other than 0, and the key
// of the stream. Without maxlen, entries are removed only with XLEN, XINFO, XPENDING and XTRIM, and by Redis 6.2 or later.
// With TYPE, "lanternist check" also finds a key that has another kind of value.
//
// Limits:
//   - An event has at most 512 MiB, or proto-max-bulk-len of the server. If that is less, the user needs the command
//     CONFIG GET, too: otherwise the relay sends a larger event again and again.
//   - 100 events and 8 MiB are sent together. The server has 5 seconds to answer, and 3 seconds for its replicas.
//
// Clusters and sentinels are not supported.
package redis
