package e2e

var crashingBinary = binaryPath
