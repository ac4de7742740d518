#include "morphology.h"

#include <emmintrin.h> // SSE2, which every x86-64 has
#include <stdbool.h>

// pick uses intrinsics, because the compiler does not vectorise over arrays that overlap.
static inline void pick(uint8_t *a, const uint8_t *b, size_t n, bool larger) {
  size_t i = 0;
  for (; i + 16 <= n; i += 16) {
    const __m128i u = _mm_loadu_si128((const __m128i *)(a + i)), v = _mm_loadu_si128((const __m128i *)(b + i));
    _mm_storeu_si128((__m128i *)(a + i), larger ? _mm_max_epu8(u, v) : _mm_min_epu8(u, v));
  }
  for (; i < n; i++)
    a[i] = (a[i] > b[i]) == larger ? a[i] : b[i];
}

void gh_larger(uint8_t *a, const uint8_t *b, size_t n) { pick(a, b, n, true); }
void gh_smaller(uint8_t *a, const uint8_t *b, size_t n) { pick(a, b, n, false); }

void gh_subtract(uint8_t *restrict dst, const uint8_t *px, size_t n) {
  for (size_t i = 0; i < n; i++)
    dst[i] -= px[i];
}

void gh_divide(uint8_t *restrict dst, const uint8_t *a, const uint8_t *b, size_t n, float level) {
  for (size_t i = 0; i < n; i++) {
    const int32_t v = level * a[i] / (uint8_t)(b[i] + !b[i]);
    dst[i] = v < 255 ? v : 255;
  }
}

void gh_binarise(uint8_t *restrict dst, const uint8_t *px, size_t n, uint8_t threshold, uint8_t on) {
  for (size_t i = 0; i < n; i++)
    dst[i] = px[i] > threshold ? on : 0;
}

static inline uint8_t binomial(const uint8_t *a, const uint8_t *b, const uint8_t *c, size_t left, size_t x, size_t right) {
  return (uint16_t)(a[left] + a[right] + c[left] + c[right] + 2 * (a[x] + b[left] + b[right] + c[x]) + 4 * b[x] + 8) / 16;
}

void gh_binomial(uint8_t *restrict dst, const uint8_t *a, const uint8_t *b, const uint8_t *c, size_t n) {
  const size_t last = n - 1, inwards = n > 1;
  dst[0] = binomial(a, b, c, inwards, 0, inwards);
  for (size_t x = 1; x < last; x++)
    dst[x] = binomial(a, b, c, x - 1, x, x + 1);
  dst[last] = binomial(a, b, c, last - inwards, last, last - inwards);
}

int16_t gh_scharr(int16_t *restrict dst, const uint8_t *a, const uint8_t *b, const uint8_t *c, size_t n) {
  int16_t most = 0;
  for (size_t x = 1; x + 1 < n; x++) {
    const int16_t d = 3 * (a[x + 1] - a[x - 1] + c[x + 1] - c[x - 1]) + 10 * (b[x + 1] - b[x - 1]);
    dst[x] = d < 0 ? -d : d;
    most = dst[x] > most ? dst[x] : most;
  }
  return most;
}

void gh_stretch(uint8_t *restrict dst, const int16_t *values, size_t n, int16_t most) {
  for (size_t i = 0; i < n; i++)
    dst[i] = (int32_t)(255.0f * values[i] / most);
}
