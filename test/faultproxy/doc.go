// Package faultproxy is a TCP proxy that imitates faults of networks. It delays, throttles or holds back bytes, and
// loses them while the connection stays open (half-open). It resets connections in the middle of a message, and refuses
// new ones. Each direction has its own faults, and they may be changed at any time.
//
// Invariants:
//   - What arrives is a prefix of what was sent, in the same order. A connection that has lost one byte delivers
//     nothing more in this direction, not even the end of the stream.
//   - A connection buffers a limited amount, so holding back or throttling slows down the sender.
//   - After Close nothing of it is left: no goroutine, no connection, no listener.
//
// The proxy does not interpret the bytes. The tests decide which fault happens when.
package faultproxy
