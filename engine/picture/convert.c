// The compiler vectorises these loops. Those over RGB bytes are compiled twice, because SSE2 cannot shuffle bytes.

#include "sample.h"

GH_INLINE void unpack(float *restrict row, const uint8_t *restrict pix, int64_t n) {
  for (int64_t i = 0; i < n; i++)
    row[i] = pix[3 * i], row[n + i] = pix[3 * i + 1], row[2 * n + i] = pix[3 * i + 2];
}

GH_AVX2 static void unpack_avx2(float *row, const uint8_t *pix, int64_t n) { unpack(row, pix, n); }

void gh_unpack(float *row, const uint8_t *pix, int64_t n, bool avx2) { avx2 ? unpack_avx2(row, pix, n) : unpack(row, pix, n); }

GH_INLINE void pack(uint8_t *restrict pix, const float *restrict row, int64_t n, int channels) {
  for (int64_t i = 0; i < n; i++)
    for (int c = 0; c < channels; c++)
      pix[channels * i + c] = (int32_t)(row[c * n + i] + 0.5f);
}

GH_AVX2 static void pack_avx2(uint8_t *pix, const float *row, int64_t n) { pack(pix, row, n, 3); }

void gh_pack(uint8_t *pix, const float *row, int64_t n, int32_t channels, bool avx2) {
  if (channels == 1)
    pack(pix, row, n, 1);
  else
    avx2 ? pack_avx2(pix, row, n) : pack(pix, row, n, 3);
}

void gh_normalise(float *restrict dst, int64_t step, const float *restrict values, int64_t n, float mean, float scale) {
  for (int64_t i = 0; i < n; i++)
    dst[i * step] = (values[i] - mean) * scale;
}

void gh_luma(float *restrict dst, const float *restrict row, int64_t n, float mean, float std) {
  for (int64_t i = 0; i < n; i++)
    dst[i] = (0.299f * row[i] + 0.587f * row[n + i] + 0.114f * row[2 * n + i] - mean) / std;
}

GH_INLINE void to_grey(uint8_t *restrict grey, const uint8_t *restrict pix, int64_t n) {
  for (int64_t i = 0; i < n; i++)
    grey[i] = (uint16_t)(77 * pix[3 * i] + 150 * pix[3 * i + 1] + 29 * pix[3 * i + 2] + 128) >> 8;
}

GH_AVX2 static void to_grey_avx2(uint8_t *grey, const uint8_t *pix, int64_t n) { to_grey(grey, pix, n); }

void gh_grey(uint8_t *grey, const uint8_t *pix, int64_t n, bool avx2) { avx2 ? to_grey_avx2(grey, pix, n) : to_grey(grey, pix, n); }

void gh_halve(uint8_t *restrict half, const uint8_t *restrict grey, int64_t width, int64_t height) {
  for (int64_t y = 0; y < height / 2; y++, half += width / 2, grey += 2 * width)
    for (int64_t x = 0; x < width / 2; x++)
      half[x] = (grey[2 * x] + grey[2 * x + 1] + grey[width + 2 * x] + grey[width + 2 * x + 1] + 2) >> 2;
}
