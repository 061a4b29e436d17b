// Package aws sends messages to Amazon SQS, SNS, Kinesis and EventBridge.
//
// The URL of a target is the URL of the queue, or the ARN of the topic, the stream or the event bus:
//
//	SQS          https://sqs.eu-central-1.amazonaws.com/123456789012/orders.fifo
//	SNS          arn:aws:sns:eu-central-1:123456789012:orders.fifo
//	Kinesis      arn:aws:kinesis:eu-central-1:123456789012:stream/orders
//	EventBridge  arn:aws:events:eu-central-1:123456789012:event-bus/orders
//
// Message.Topic is the name of another queue, topic, stream or event bus of the same account and region.
//
// Credentials are found where the AWS tools find them: the environment, the shared files with their profiles, a web
// identity, or the role of the container or the machine. Address.Secret replaces them: KEY_ID:SECRET_KEY or
// KEY_ID:SECRET_KEY:SESSION_TOKEN. Address.Endpoint replaces the address of the service, as AWS_ENDPOINT_URL does.
// Options are parameters of the URL:
//
//	profile  the profile of the shared files
//	role     the ARN of a role to assume
//	region   the region of a queue whose URL does not name it
//	source   the source of events in EventBridge. Default: lanternist
//
// Sending needs the permission sqs:SendMessage, sns:Publish, kinesis:PutRecords or events:PutEvents. Check needs
// sqs:GetQueueAttributes, sns:GetTopicAttributes, kinesis:DescribeStreamSummary or events:DescribeEventBus. EventBridge
// confirms events for an event bus that does not exist, and drops them. With events:DescribeEventBus, the relay checks
// once a minute that the bus exists.
//
// # Limits
//
//   - SQS: a message has at most 1 MiB with its attributes. Only queues whose name ends with .fifo keep the order of a
//     key, and drop a message whose id was sent in the last five minutes.
//   - SNS: a message has at most 256 KiB, or what the topic's attribute MaximumMessageSize allows. Order and duplicates
//     are as in SQS.
//   - Kinesis: a message has at most 10 MiB with its key, or what the stream allows. Duplicates are stored.
//   - EventBridge: a message has less than 1 MB. Order is not kept, and duplicates are stored. Numbers in the data must
//     fit into 64 bits.
//
// # Messages
//
// Bodies are CloudEvents in JSON. In SQS and SNS, filter policies can use the attributes id, type and subject. FIFO
// queues and topics get the key as group id. They accept only 128 characters of ASCII without spaces there. The group id
// of other keys is their SHA-256 in hexadecimal form, and the attribute key has the key itself. Kinesis gets the key as
// partition key, or its SHA-256 if it is longer than 256 bytes. An event in EventBridge has the type as detail-type, the
// subject as resource and the CloudEvent as detail.
package aws
