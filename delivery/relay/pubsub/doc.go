// Package pubsub sends messages to topics of Google Cloud Pub/Sub.
//
// The URL of a topic is projects/PROJECT/topics/TOPIC. Message.Topic is the name of another topic of the same project.
// Options are parameters of the URL:
//
//	region  publish in one region, such as europe-west1. Pub/Sub keeps the order of a key only within a region
//
// Requests are authenticated with Application Default Credentials: the file that GOOGLE_APPLICATION_CREDENTIALS names,
// the file of gcloud, or the service account of the machine. Address.Secret replaces them: the key of a service account,
// in JSON. Address.Endpoint or PUBSUB_EMULATOR_HOST replaces https://pubsub.googleapis.com. Requests to an endpoint without
// https, such as an emulator, are not authenticated. Sending and Check need the permission pubsub.topics.publish.
//
// # Limits
//
//   - A message has at most 10 MB and 100 attributes, and the value of an attribute 1,024 bytes. An event with a longer
//     attribute is sent in structured mode.
//   - The order of a key is kept for subscriptions that have message ordering enabled. Pub/Sub accepts 1 MB a second for
//     each key.
//   - Duplicates are stored. Consumers recognize them by the attribute ce-id.
//
// # Messages
//
// CloudEvents are sent in binary mode: the body is the data, and attributes have the prefix ce-. The ordering key is the
// key, or its SHA-256 in hexadecimal form if it is longer than 1,024 bytes. A request can have only one ordering key, so
// each message has a request of its own, and up to 50 are sent at the same time by default.
package pubsub
