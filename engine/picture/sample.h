#include <stdbool.h>
#include <stdint.h>

// Pictures are RGB, rows from the top, tightly packed; rows that are computed have
// three values for each of n pixels.

// GH_SAMPLES bounds kx and ky.
enum { GH_SAMPLES = 16 };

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

// gh_narrow computes a row from a line, each pixel from so many taps. It reads one value
// beyond the line's last pixel.
void gh_narrow(float *row, int32_t n, const float *line, const gh_tap *taps, int32_t each);
