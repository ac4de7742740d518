#include <stdint.h>

// gh_box_blur writes the mean of the pixels within a radius of 1 to 7. Outside is the nearest pixel. sums holds 2·(width+radius) zeros.
void gh_box_blur(uint8_t *out, const uint8_t *pix, int64_t width, int64_t height, int radius, uint16_t *sums);

// gh_unsharp replaces n blurred pixels by the original ones plus a multiple of the difference.
void gh_unsharp(uint8_t *blurred, const uint8_t *pix, int64_t n, int16_t amount);

// A block has 8 × 8 pixels. The last of a row overlaps its neighbour, unless 8 divides the width.
typedef struct {
  uint8_t darkest, lightest, mean;
} gh_block;

// gh_measure_blocks measures a row of blocks.
void gh_measure_blocks(gh_block *out, const uint8_t *pix, int64_t width);

// gh_threshold sets a bit for each pixel of a row that is at most as light as its block's level, and clears the others.
void gh_threshold(uint32_t *words, const uint8_t *pix, int64_t width, const uint8_t *levels);
