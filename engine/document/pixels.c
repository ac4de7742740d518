#include "pixels.h"

#include <string.h>

void gh_larger(uint8_t *dst, const uint8_t *a, const uint8_t *b, size_t n) {
  for (size_t i = 0; i < n; i++)
    dst[i] = a[i] > b[i] ? a[i] : b[i];
}

void gh_smaller(uint8_t *dst, const uint8_t *a, const uint8_t *b, size_t n) {
  for (size_t i = 0; i < n; i++)
    dst[i] = a[i] < b[i] ? a[i] : b[i];
}

// between gives the first of two neighbours among n pixels, as near to v as there are any, and
// the share of the second.
static inline int between(double v, int n, float *share) {
  v = !(v > 0) ? 0 : v < n - 1.001 ? v : n - 1.001; // also NaN
  int first = v;
  *share = v - first;
  return first;
}

void gh_cell(float *restrict cell, const float *restrict px, int32_t width, int32_t height, double x, double y, double dx, double dy) {
  int left[GH_CELL_W], have[2] = {-1, -1};
  float right[GH_CELL_W], rows[2][GH_CELL_W]; // the row below one sample is mostly that above the next
  for (int i = 0; i < GH_CELL_W; i++)
    left[i] = between(x + i * dx, width, &right[i]);
  for (int j = 0; j < GH_CELL_H; j++, cell += GH_CELL_W) {
    float down;
    int top = between(y + j * dy, height, &down);
    for (int at = top; at <= top + 1; at++) {
      const float *row = px + (ptrdiff_t)at * width;
      if (have[at & 1] != at)
        for (int i = 0; i < GH_CELL_W; i++)
          rows[at & 1][i] = row[left[i]] + (row[left[i] + 1] - row[left[i]]) * right[i];
      have[at & 1] = at;
    }
    for (int i = 0; i < GH_CELL_W; i++)
      cell[i] = rows[top & 1][i] * (1 - down) + rows[~top & 1][i] * down;
  }
}

typedef float four __attribute__((vector_size(16)));

gh_moments gh_compare(const float *cell, const float *glyph) {
  enum { N = GH_CELL_W * GH_CELL_H };
  four sum = {0}, squares = {0}, dot = {0}, c, g;
  for (int i = 0; i < N / 4 * 4; i += 4) {
    memcpy(&c, cell + i, sizeof c);
    memcpy(&g, glyph + i, sizeof g);
    sum += c, squares += c * c, dot += c * g;
  }
  gh_moments m = {0};
  for (int i = 0; i < 4; i++)
    m.sum += sum[i], m.squares += squares[i], m.dot += dot[i];
  for (int i = N / 4 * 4; i < N; i++)
    m.sum += cell[i], m.squares += cell[i] * cell[i], m.dot += cell[i] * glyph[i];
  return m;
}
