// Package resources fits the process to its memory goal and its limit of open files.
//
// It tunes the garbage collector and the C allocator for the whole process, and computes the limits of connections.
// ProfileCPU writes a profile of the process.
package resources
