// Two of the defects read past the end of a page, so what they do next depends on leftovers in the heap. With other
// leftovers than zero, all commits of stale-cursor succeed. Under LD_PRELOAD, this library puts zeros behind every page.
#include <stdlib.h>

#ifdef __GLIBC__
/** The size of the pages in reproduce.mjs, and the farthest that an offset within a page can point. */
enum { PAGE_BYTES = 512, REACH_BYTES = 3 * 65536 };

void *malloc(size_t bytes) { return calloc(1, bytes == PAGE_BYTES ? REACH_BYTES : bytes); }
#endif
