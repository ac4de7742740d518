#include <malloc.h>
#include <stdbool.h>
#include <sys/mman.h>

enum { HUGE_PAGE = 2 << 20 };

static _Thread_local bool wanted;

void gh_want_huge_pages(bool on) { wanted = on; }

// aligned_alloc takes the place of the C library's, because ONNX Runtime extends its arenas with it and has no
// option for huge pages. It differs only for large blocks, on a thread that has asked.
void *aligned_alloc(size_t alignment, size_t size) {
  if (!wanted || size < HUGE_PAGE || alignment > HUGE_PAGE)
    return memalign(alignment, size);
  void *block = memalign(HUGE_PAGE, size);
  if (block) // A kernel without huge pages refuses, and the block works as it is.
    madvise(block, size - size % HUGE_PAGE, MADV_HUGEPAGE);
  return block;
}
