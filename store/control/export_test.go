package control

// OpenPebbleIn opens the store on a file system of the test's own.
var OpenPebbleIn = openPebble
