// Package kafka delivers messages to Apache Kafka and to services with its protocol, such as Amazon MSK, Redpanda and
// Azure Event Hubs.
//
// The URL of a target is
//
//	kafka://[user:password@]host:port[,host:port]/topic?tls=true&sasl=scram-sha-512
//
// The topic can be missing if every message names its own. In the user and the password, special characters are
// percent-encoded. The password can also be the target's secret, as it is. The options are
//
//	tls          true: the connections are encrypted
//	ca_file      PEM file of the authority that signed the certificates of the brokers. Default: the system's authorities
//	cert_file    PEM files of the client's own certificate and its key, for brokers that ask for them
//	key_file
//	sasl         plain, scram-sha-256, scram-sha-512, oauthbearer, or aws-msk-iam, which uses the credentials that AWS's
//	             tools find. Default: the best of the first three that the brokers offer, but plain only with tls
//	token_url    for oauthbearer: the token endpoint. The user is the client id, and the password the client secret
//	scope        parameters of the request for a token
//	audience
//	token_file   for oauthbearer, instead of token_url: a file with the token, which is read for each login
//	extensions   for oauthbearer: SASL extensions, as name:value,name:value
//	compression  none, gzip, snappy, lz4 or zstd. Default: snappy
//
// For Azure Event Hubs, the URL is kafka://NAMESPACE.servicebus.windows.net/HUB, and the secret is the connection
// string. Without a secret, the target uses the credentials that Azure's tools find. There, TLS is always on, and the
// default compression is none.
//
// A message becomes a record with the same key. The partition depends on the key as in Kafka's own clients, so the order
// of a key is kept until someone adds partitions to the topic. The client repeats requests without storing a record
// twice, but a message that the relay sends again, after an interruption of more than a minute or a restart, can be
// stored twice: its header ce_id is the same. The timestamp of a record is the time of sending, because Kafka deletes
// records by it. The event's own time is in ce_time.
//
// Kafka limits the size of a message by max.message.bytes of the topic, after compression: 1 MB by default. Event Hubs
// accepts 1,000,000 bytes. Topics are never created.
package kafka
