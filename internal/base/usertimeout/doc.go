// Package usertimeout limits how long the data of a TCP connection may stay unacknowledged. Without a limit, Linux
// notices a peer that has vanished only after about 15 minutes.
package usertimeout
