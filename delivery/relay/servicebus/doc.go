// Package servicebus sends messages to queues and topics of Azure Service Bus. The target is experimental: it follows
// the documentation of the REST protocol, and is tested only against an imitation.
//
// The URL of a queue or topic is https://NAMESPACE.servicebus.windows.net/NAME. Message.Topic is the name of another one
// in the same namespace. Options are parameters of the URL:
//
//	max_bytes  the largest message, with its headers. Default: 262144, the limit of the Standard tier. A namespace of
//	           the Premium tier accepts 1048576
//
// Address.Secret is a shared access key, with the name of its policy: POLICY:KEY, or a connection string. The policy
// needs the claim Send. Without a secret, requests are authenticated with the credentials that Azure's libraries find:
// AZURE_CLIENT_ID and the like, a workload identity, a managed identity, or the login of a command-line tool. The account
// needs the role Azure Service Bus Data Sender. Check finds out whether the queue exists only if the policy has the claim
// Manage. Address.Endpoint replaces https://NAMESPACE.servicebus.windows.net.
//
// # Limits
//
//   - The order of a key is kept by queues and subscriptions that require sessions. The key is the session id, or its
//     SHA-256 in hexadecimal form if it is longer than 128 characters.
//   - The id of the event is the message id. A queue or topic with duplicate detection drops a message that is sent again.
//     Others store it.
//   - A property has at most 32 KB, and all together 64 KB. An event with longer attributes is sent in structured mode.
//   - Service Bus gives the same status if a queue is full and if a message is too large. Only the text differs.
//     After an unknown text, the message is sent again.
//
// # Messages
//
// CloudEvents are sent in binary mode: the body is the data, and properties have the prefix cloudEvents_. The content
// type is in the message's field for it (see encode), and in the property cloudEvents_datacontenttype. The label is the
// event's type. Each message has a request of its own, because the answer to several does not say which are stored. By
// default, up to 50 requests are sent at the same time.
package servicebus
