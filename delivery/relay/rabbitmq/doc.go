// Package rabbitmq delivers messages to exchanges and queues of RabbitMQ, by AMQP 0.9.1.
//
// The URL of a target is
//
//	amqp://user:password@host:port/vhost?exchange=NAME
//
// With amqps, the connection is encrypted. In the user, the password and the virtual host, special characters are
// percent-encoded: the virtual host "/", which is the default, is %2F. The password can also be the target's secret, as
// it is. Without a user, it is guest. The options are
//
//	exchange      the exchange. The routing key is the topic of a message, or else the type of its event
//	queue         instead of an exchange: the queue. A message that has a topic goes to the queue with that name
//	mandatory     false: RabbitMQ drops a message if no queue is bound for its routing key. Default: true, the message is
//	              rejected
//	ca_file       PEM file of the authority that signed the certificate of the server. Default: the system's authorities
//	cert_file     PEM files of the client's own certificate and its key. Without a user, they are the login
//	key_file
//
// Messages are persistent, and stored when RabbitMQ has confirmed them. Message ids are event ids, for consumers that
// drop duplicates: RabbitMQ itself does not. A key has no field of its own. A queue keeps the order of all messages. To
// share the work and keep the order of each key, bind queues to an exchange of the type x-consistent-hash whose
// argument hash-header is ce-subject.
//
// A routing key has at most 255 bytes, and the headers 100,000: an event with longer attributes is sent in structured
// mode. RabbitMQ limits the body by max_message_size: 16 MiB by default. Exchanges, queues and bindings are never
// created.
package rabbitmq
