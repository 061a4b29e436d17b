// Package nats is the target that publishes to streams of NATS JetStream.
//
// The URL is
//
//	nats://[user:password@]host:port[,host:port…]/subject
//
// A user without a password is a token. With tls:// the connection must be encrypted; with nats:// it is if the server
// requires it. The subject can be left out if the relay has a topic. The options are
//
//	creds_file  the file with the JWT and the seed of a user, instead of a user in the URL
//	ca_file     with tls://: PEM file of the authority that signed the certificates of the servers
//	cert_file   with tls://: PEM files of the client's own certificate and its key
//	key_file
//
// A stream must have the subject. Lanternist never creates streams. In a topic, blanks, * and > are percent-encoded.
//
// Messages have the attributes of CloudEvents as headers. The header Nats-Msg-Id has the id of the event, "@" and the
// subject. The stream stores a message with the same Nats-Msg-Id once within its duplicate window, by default two
// minutes. The subject is part of it because another relay can send the same event to another subject of the stream.
//
// Limits:
//   - The server decides how large a message can be: max_payload, by default 1 MiB with headers, and max_msg_size of the
//     stream.
//   - 1,000 messages and 8 MiB are sent together. The server has 10 seconds to confirm them.
//   - The headers have at most 62,000 bytes. An event with longer attributes is sent in structured mode.
//   - A subject has at most 2,000 bytes.
//
// JetStream domains are not supported.
package nats
