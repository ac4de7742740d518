#include "pixels.h"

#include <emmintrin.h> // SSE2, which every x86-64 has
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

typedef float four __attribute__((vector_size(16)));

// neighbours returns two adjacent values from each of two places.
static inline four neighbours(const float *a, const float *b) {
  double pair[2];
  memcpy(&pair[0], a, sizeof *pair);
  memcpy(&pair[1], b, sizeof *pair);
  return (four)(__m128d){pair[0], pair[1]};
}

void gh_cell(float *restrict cell, const float *restrict px, int32_t width, int32_t height, double x, double y, double dx, double dy) {
  enum { FOURS = (GH_CELL_W + 3) / 4 };
  int left[4 * FOURS], have[2] = {-1, -1};
  float right[4 * FOURS];
  four rows[2][FOURS]; // the row below one sample is mostly that above the next
  for (int i = 0; i < 4 * FOURS; i++)
    left[i] = between(x + i * dx, width, &right[i]);
  for (int j = 0; j < GH_CELL_H; j++, cell += GH_CELL_W) {
    float down;
    int top = between(y + j * dy, height, &down);
    for (int at = top; at <= top + 1; at++) {
      const float *row = px + (ptrdiff_t)at * width;
      for (int i = 0; i < 4 * FOURS && have[at & 1] != at; i += 4) {
        four a = neighbours(row + left[i], row + left[i + 1]), b = neighbours(row + left[i + 2], row + left[i + 3]);
        four first = _mm_shuffle_ps(a, b, 0x88), second = _mm_shuffle_ps(a, b, 0xdd);
        rows[at & 1][i / 4] = first + (second - first) * _mm_loadu_ps(right + i);
      }
      have[at & 1] = at;
    }
    four mixed[FOURS];
    for (int i = 0; i < FOURS; i++)
      mixed[i] = rows[top & 1][i] * (1 - down) + rows[~top & 1][i] * down;
    memcpy(cell, mixed, GH_CELL_W * sizeof *cell);
  }
}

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
