#include "cell.h"

#include <immintrin.h>
#include <string.h>

// With AVX2 the arithmetic has the same order, so that every processor reads the same.
#define AVX2 __attribute__((target("avx2")))
#define INLINE static inline __attribute__((always_inline))

typedef float eight __attribute__((vector_size(32), aligned(4), may_alias));

enum { SAMPLES = GH_CELL_W * GH_CELL_H, PADDED = 24 };

// An axis holds, for each column or row of a cell, the first of the two nearest pixels and the share of the second.
typedef struct {
  int32_t first[PADDED];
  float share[PADDED];
} axis;

INLINE void place(axis *a, double from, double step, int pixels) {
  for (int i = 0; i < PADDED; i += 4) {
    __m128 v = (float)from + ((__m128){0, 1, 2, 3} + (float)i) * (float)step;
    v = _mm_min_ps(_mm_max_ps(v, _mm_setzero_ps()), _mm_set1_ps((pixels - 1) * 0.999999f)); // NaN becomes 0.
    const __m128i first = _mm_cvttps_epi32(v);
    _mm_storeu_si128((__m128i *)(a->first + i), first);
    _mm_storeu_ps(a->share + i, v - _mm_cvtepi32_ps(first));
  }
}

// sample_avx2 picks each group of columns from eight adjacent pixels. It returns false if they lie further apart.
AVX2 static bool sample_avx2(float *cell, const float *px, int64_t width, const axis *x, const axis *y) {
  enum { GROUP = 5 };
  for (int i = 0; i < GH_CELL_W; i += GROUP)
    if ((uint32_t)(x->first[i + GROUP - 1] - x->first[i]) > 7 || x->first[i] + 9 > width)
      return false;
  float out[SAMPLES + 8]; // Each store overwrites the surplus of the last.
  for (int j = 0; j < GH_CELL_H; j++)
    for (int i = 0; i < GH_CELL_W; i += GROUP) {
      const float *at = px + y->first[j] * width + x->first[i], down = y->share[j];
      const __m256i pick = _mm256_sub_epi32(_mm256_loadu_si256((const __m256i *)(x->first + i)), _mm256_set1_epi32(x->first[i]));
      const __m256 left = _mm256_permutevar8x32_ps(*(eight *)at * (1 - down) + *(eight *)(at + width) * down, pick);
      const __m256 right = _mm256_permutevar8x32_ps(*(eight *)(at + 1) * (1 - down) + *(eight *)(at + width + 1) * down, pick);
      *(eight *)(out + j * GH_CELL_W + i) = left + (right - left) * *(eight *)(x->share + i);
    }
  for (int j = 0; j < GH_CELL_H; j++)
    memcpy(cell + j * GH_CELL_W, out + j * GH_CELL_W, GH_CELL_W * sizeof *cell);
  return true;
}

void gh_cell(float *restrict cell, const float *restrict px, int32_t width, int32_t height, double x, double y, double dx, double dy, bool avx2) {
  axis columns, rows;
  place(&columns, x, dx, width);
  place(&rows, y, dy, height);
  if (avx2 && sample_avx2(cell, px, width, &columns, &rows))
    return;
  for (int j = 0; j < GH_CELL_H; j++)
    for (int i = 0; i < GH_CELL_W; i++) {
      const float *at = px + (int64_t)rows.first[j] * width + columns.first[i], down = rows.share[j];
      const float left = at[0] * (1 - down) + at[width] * down, right = at[1] * (1 - down) + at[width + 1] * down;
      *cell++ = left + (right - left) * columns.share[i];
    }
}

// dot returns the sum of the products of two cells' samples, or without b the sum of a's.
INLINE float dot(const float *a, const float *b) {
  eight sums[4] = {0};
  for (int i = 0; i + 32 <= SAMPLES; i += 32)
    for (int k = 0; k < 4; k++) {
      eight v = ((eight *)(a + i))[k];
      if (b)
        v *= ((eight *)(b + i))[k];
      sums[k] += v;
    }
  float rest = 0;
  for (int i = SAMPLES / 32 * 32; i < SAMPLES; i++)
    rest += b ? a[i] * b[i] : a[i];
  const eight s = (sums[0] + sums[1]) + (sums[2] + sums[3]);
  return ((s[0] + s[4]) + (s[2] + s[6])) + ((s[1] + s[5]) + (s[3] + s[7])) + rest;
}

INLINE void correlate(float *out, const float *cell, const float *glyphs, int n, float least) {
  const float sum = dot(cell, NULL), variance = dot(cell, cell) - sum * sum / SAMPLES;
  const float scale = variance > least * least * SAMPLES ? -1 / _mm_sqrt_ss(_mm_set_ss(variance))[0] : 0; // Ink is dark.
  for (int i = 0; i < n; i++)
    out[i] = scale * dot(cell, glyphs + i * SAMPLES);
}

AVX2 static void correlate_avx2(float *out, const float *cell, const float *glyphs, int n, float least) { correlate(out, cell, glyphs, n, least); }

void gh_correlate(float *out, const float *cell, const float *glyphs, int32_t n, float least, bool avx2) {
  avx2 ? correlate_avx2(out, cell, glyphs, n, least) : correlate(out, cell, glyphs, n, least);
}
