#include <stdint.h>

// gh_steepest writes the Sobel derivatives of a grey picture to dx and dy, wherever they are steeper than those already there.
// It leaves the border alone.
void gh_steepest(int16_t *restrict dx, int16_t *restrict dy, const uint8_t *restrict px, int64_t w, int64_t h) {
  for (int64_t row = 1; row < h - 1; row++)
    for (int64_t i = row * w + 1; i < (row + 1) * w - 1; i++) {
      const int16_t falling = px[i + w + 1] - px[i - w - 1], rising = px[i - w + 1] - px[i + w - 1];
      const int16_t x = falling + rising + 2 * (px[i + 1] - px[i - 1]), y = falling - rising + 2 * (px[i + w] - px[i - w]);
      const int16_t steeper = -(x * x + y * y > dx[i] * dx[i] + dy[i] * dy[i]); // a mask, because a branch is not vectorised
      dx[i] += steeper & (x - dx[i]);
      dy[i] += steeper & (y - dy[i]);
    }
}
