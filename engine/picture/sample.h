#include <stdbool.h>
#include <stdint.h>

// Pictures are RGB unless they are called grey, rows from the top, tightly packed. A row that is computed holds n values
// of red, then n of green, then n of blue.

// The AVX2 functions do the arithmetic of the others in the same order, and without fused multiply-add, so that
// a face has the same template on every processor.
#define GH_AVX2 __attribute__((target("avx2")))
#define GH_INLINE static inline __attribute__((always_inline))

// gh_sample computes row y: the mean of kx·ky bilinear samples from where m maps
// each pixel to. Outside is black, or with replicate the nearest pixel.
void gh_sample(float *row, int32_t n, int32_t y, const uint8_t *pix, int32_t width, int32_t height,
               const double m[9], int32_t kx, int32_t ky, int32_t replicate, bool avx2);

// gh_tap is a source column or row and its share in a destination pixel.
typedef struct {
  int32_t at;
  float weight;
} gh_tap;

// gh_flatten makes a line of n values from so many rows, which lie stride apart.
void gh_flatten(float *line, int32_t n, const uint8_t *pix, int64_t stride, const gh_tap *taps, int32_t each, bool avx2);

// gh_narrow computes a row of 1 or 3 channels from a line, each pixel from so many taps. It reads four values at each.
void gh_narrow(float *row, int32_t n, int32_t channels, const float *line, const gh_tap *taps, int32_t each);

// gh_unpack makes a row of n pixels, gh_pack rounds a row to pixels, and gh_round does so in grey.
void gh_unpack(float *row, const uint8_t *pix, int64_t n, bool avx2);
void gh_pack(uint8_t *pix, const float *row, int64_t n, bool avx2);
void gh_round(uint8_t *grey, const float *values, int64_t n, bool avx2);

// gh_normalise writes (v - mean) · scale for n values to places that lie step apart.
void gh_normalise(float *dst, int64_t step, const float *values, int64_t n, float mean, float scale);

// gh_luma writes (luma - mean) / std for each pixel of a row, and gh_grey the rounded luma of n pixels (ITU-R BT.601).
void gh_luma(float *dst, const float *row, int64_t n, float mean, float std);
void gh_grey(uint8_t *grey, const uint8_t *pix, int64_t n, bool avx2);

// gh_brightest writes the brightest channel of n pixels, and gh_from_grey gives n pixels three equal channels.
void gh_brightest(uint8_t *grey, const uint8_t *pix, int64_t n, bool avx2);
void gh_from_grey(uint8_t *pix, const uint8_t *grey, int64_t n, bool avx2);

// gh_halve writes the means of 2 × 2 pixels of a grey picture whose sides are even.
void gh_halve(uint8_t *half, const uint8_t *grey, int64_t width, int64_t height);
