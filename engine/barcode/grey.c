#include "grey.h"

#include <emmintrin.h> // SSE2, which every x86-64 has

static inline int64_t clamp(int64_t v, int64_t last) { return v < 0 ? 0 : v < last ? v : last; }

void gh_box_blur(uint8_t *restrict out, const uint8_t *restrict pix, int64_t width, int64_t height, int radius, uint16_t *sums) {
  uint16_t *columns = sums + width + radius;
  const uint16_t reciprocal = 65536 / ((2 * radius + 1) * (2 * radius + 1));
  for (int y = -radius - 1; y < radius; y++)
    for (int64_t x = 0; x < width; x++)
      columns[x] += pix[clamp(y, height - 1) * width + x];
  for (int64_t y = 0; y < height; y++, out += width) {
    const uint8_t *entering = pix + clamp(y + radius, height - 1) * width, *leaving = pix + clamp(y - radius - 1, height - 1) * width;
    for (int64_t x = 0; x < width; x++)
      sums[x] = columns[x] += entering[x] - leaving[x];
    for (int64_t d = 1; d <= radius; d++) {
      columns[-d] = columns[0], columns[width - 1 + d] = columns[width - 1];
      for (int64_t x = 0; x < width; x++)
        sums[x] += columns[x - d] + columns[x + d];
    }
    for (int64_t x = 0; x < width; x++)
      out[x] = ((uint32_t)sums[x] * reciprocal + 32768) >> 16;
  }
}

void gh_unsharp(uint8_t *restrict blurred, const uint8_t *restrict pix, int64_t n, int16_t amount) {
  for (int64_t i = 0; i < n; i++) {
    const int16_t v = pix[i] + amount * (pix[i] - blurred[i]), positive = v > 0 ? v : 0;
    blurred[i] = positive < 255 ? positive : 255;
  }
}

void gh_measure_blocks(gh_block *out, const uint8_t *pix, int64_t width) {
  for (int64_t x = 0; x < width; x += 8) {
    __m128i darkest = _mm_set1_epi8(-1), lightest = {0}, sum = {0};
    for (int y = 0; y < 8; y++) {
      const __m128i v = _mm_loadl_epi64((const __m128i *)(pix + y * width + clamp(x, width - 8)));
      darkest = _mm_min_epu8(darkest, v), lightest = _mm_max_epu8(lightest, v), sum += _mm_sad_epu8(v, _mm_setzero_si128());
    }
    for (int shift = 32; shift >= 8; shift /= 2)
      darkest = _mm_min_epu8(darkest, _mm_srli_epi64(darkest, shift)), lightest = _mm_max_epu8(lightest, _mm_srli_epi64(lightest, shift));
    *out++ = (gh_block){darkest[0], lightest[0], sum[0] / 64};
  }
}

void gh_threshold(uint32_t *words, const uint8_t *pix, int64_t width, const uint8_t *levels) {
  for (int64_t x = 0; x < width; x += 8) {
    const int64_t from = clamp(x, width - 8);
    const __m128i v = _mm_loadl_epi64((const __m128i *)(pix + from));
    const uint8_t dark = _mm_movemask_epi8(_mm_cmpeq_epi8(v, _mm_min_epu8(v, _mm_set1_epi8(levels[x / 8]))));
    ((uint8_t *)words)[x / 8] = dark >> (x - from);
  }
}
