//go:build cgo && linux

package resources

/*
#include <stdlib.h> // defines __GLIBC__ if the C library is glibc
#ifdef __GLIBC__
#include <malloc.h>
#endif

// In a build with cgo, the mirror's cache lies outside of Go's memory. By default glibc keeps an arena for every few
// threads. It also stops returning large blocks one by one after the first of them was freed. Together this takes half
// as much memory again as is in use.
static void lanternist_malloc(void) {
#ifdef __GLIBC__
	mallopt(M_ARENA_MAX, 2);
	mallopt(M_MMAP_THRESHOLD, 256 << 10);
	mallopt(M_TRIM_THRESHOLD, 4 << 20);
#endif
}

static void lanternist_trim(void) {
#ifdef __GLIBC__
	malloc_trim(0);
#endif
}
*/
import "C"

func init() { C.lanternist_malloc() }

// giveBack makes glibc return free pages between blocks of the cache to the system. By default glibc returns only those
// at the end of its memory. Blocks of different sizes seldom fit into the gaps. Without giveBack, the process grew to
// three times the memory in use.
func giveBack() { C.lanternist_trim() }
