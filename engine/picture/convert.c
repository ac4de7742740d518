// The compiler vectorises these loops. Most are compiled twice, because SSE2 cannot shuffle bytes.

#include "sample.h"

// TWICE begins a function that converts n pixels, and that its last argument switches to AVX2.
#define TWICE(name, To, From)                                                                                               \
  GH_INLINE void name##_loop(To *restrict, const From *restrict, int64_t);                                                  \
  GH_AVX2 static void name##_avx2(To *to, const From *from, int64_t n) { name##_loop(to, from, n); }                        \
  void name(To *to, const From *from, int64_t n, bool avx2) { avx2 ? name##_avx2(to, from, n) : name##_loop(to, from, n); } \
  GH_INLINE void name##_loop(To *restrict to, const From *restrict from, int64_t n)

TWICE(gh_unpack, float, uint8_t) {
  for (int64_t i = 0; i < n; i++)
    to[i] = from[3 * i], to[n + i] = from[3 * i + 1], to[2 * n + i] = from[3 * i + 2];
}

TWICE(gh_pack, uint8_t, float) {
  for (int64_t i = 0; i < n; i++)
    for (int c = 0; c < 3; c++)
      to[3 * i + c] = (int32_t)(from[c * n + i] + 0.5f);
}

TWICE(gh_round, uint8_t, float) {
  for (int64_t i = 0; i < n; i++)
    to[i] = (int32_t)(from[i] + 0.5f);
}

TWICE(gh_grey, uint8_t, uint8_t) {
  for (int64_t i = 0; i < n; i++)
    to[i] = (uint16_t)(77 * from[3 * i] + 150 * from[3 * i + 1] + 29 * from[3 * i + 2] + 128) >> 8;
}

TWICE(gh_brightest, uint8_t, uint8_t) {
  for (int64_t i = 0; i < n; i++) {
    const uint8_t r = from[3 * i], g = from[3 * i + 1], b = from[3 * i + 2], most = r > g ? r : g;
    to[i] = most > b ? most : b;
  }
}

TWICE(gh_from_grey, uint8_t, uint8_t) {
  for (int64_t i = 0; i < n; i++)
    to[3 * i] = to[3 * i + 1] = to[3 * i + 2] = from[i];
}

void gh_normalise(float *restrict dst, int64_t step, const float *restrict values, int64_t n, float mean, float scale) {
  for (int64_t i = 0; i < n; i++)
    dst[i * step] = (values[i] - mean) * scale;
}

void gh_luma(float *restrict dst, const float *restrict row, int64_t n, float mean, float std) {
  for (int64_t i = 0; i < n; i++)
    dst[i] = (0.299f * row[i] + 0.587f * row[n + i] + 0.114f * row[2 * n + i] - mean) / std;
}

void gh_halve(uint8_t *restrict half, const uint8_t *restrict grey, int64_t width, int64_t height) {
  for (int64_t y = 0; y < height / 2; y++, half += width / 2, grey += 2 * width)
    for (int64_t x = 0; x < width / 2; x++)
      half[x] = (grey[2 * x] + grey[2 * x + 1] + grey[width + 2 * x] + grey[width + 2 * x + 1] + 2) >> 2;
}
