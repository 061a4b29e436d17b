// Package webhook is the target that posts each message to a URL.
//
// The URL is any http or https URL, such as
//
//	https://partner.example/hooks
//	https://user:password@partner.example/hooks?tenant=7
//
// It has no options of its own: all of it belongs to the receiver. A user and password are sent as basic authentication.
//
// Requests are signed as Standard Webhooks defines it. The secret is whsec_ and a key in base64. While a secret is being
// replaced, write the new one and the old one, separated by a space: requests then have both signatures. Without a secret
// they have none. The header webhook-id has the id of the event, percent-encoded, with %2E for a dot. It is the same on
// every attempt, so receivers can recognize repeated messages by it. The signature is new on every attempt. It covers no
// header, so a signed request has the whole event in its body, unless the mode is binary.
//
// The receiver accepts a message with a status of 2xx. Redirects are never followed. Only 410 stops the relay; refusal
// has the meaning of the other statuses, and package relay repeats the requests.
//
// With Address.Batch, a request has an array of events, and webhook-id is a digest of it.
//
// If the receiver sends Retry-After, nothing is sent to it for that time, or for 24 hours if it asks for more.
//
// The asymmetric signatures of Standard Webhooks and the handshake of CloudEvents are not supported.
package webhook
