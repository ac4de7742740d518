#include "sample.h"

#include <emmintrin.h> // SSE2, which every x86-64 has
#include <math.h>
#include <string.h>

typedef struct {
  const uint8_t *pix;
  int32_t width, height;
} bitmap;

// rgb are the values of a pixel; the fourth means nothing.
typedef __m128 rgb;

static inline rgb pixel(const bitmap *p, int64_t at) {
  const uint8_t *px = p->pix + 3 * at;
  int32_t b;
  if (at < (int64_t)p->width * p->height - 1)
    memcpy(&b, px, sizeof b);
  else // beyond the last is nothing to read
    b = px[0] | px[1] << 8 | px[2] << 16;
  const __m128i none = _mm_setzero_si128();
  return _mm_cvtepi32_ps(_mm_unpacklo_epi16(_mm_unpacklo_epi8(_mm_cvtsi32_si128(b), none), none));
}

static inline double clamp(double v, double limit) {
  if (!(v > 0)) // also NaN
    return 0;
  return v < limit ? v : limit;
}

// border samples near or beyond the border, where what is outside is black.
static rgb border(const bitmap *p, double x, double y, float weight) {
  rgb sum = {0};
  if (!(x > -1 && y > -1 && x < p->width && y < p->height))
    return sum;
  int left = floor(x), top = floor(y);
  float fx = x - left, fy = y - top;
  for (int j = 0; j < 2; j++)
    for (int i = 0; i < 2; i++)
      if (left + i >= 0 && top + j >= 0 && left + i < p->width && top + j < p->height)
        sum += weight * (i ? fx : 1 - fx) * (j ? fy : 1 - fy) * pixel(p, (int64_t)(top + j) * p->width + left + i);
  return sum;
}

static inline void put(float *out, rgb v) {
  out[0] = v[0];
  out[1] = v[1];
  out[2] = v[2];
}

void gh_sample(float *row, int32_t n, int32_t y, const uint8_t *pix, int32_t width, int32_t height,
               const double m[9], int32_t kx, int32_t ky, int32_t replicate) {
  const bitmap p = {pix, width, height};
  const int affine = m[6] == 0 && m[7] == 0 && m[8] == 1, all = kx * ky;
  const double maxx = width - 1, maxy = height - 1;
  const float weight = 1 / (float)all;
  struct {
    double x, y, w;
  } from[GH_SAMPLES * GH_SAMPLES], *f;
  for (int k = 0; k < all; k++) {
    double u = (k % kx + 0.5) / kx - 0.5, v = y + (k / kx + 0.5) / ky - 0.5;
    from[k].x = m[0] * u + m[1] * v + m[2];
    from[k].y = m[3] * u + m[4] * v + m[5];
    from[k].w = m[6] * u + m[7] * v + m[8];
  }
  for (int i = 0; i < n; i++) {
    rgb sum = {0};
    for (f = from; f < from + all; f++) {
      double sx = f->x, sy = f->y;
      if (!affine) {
        sx /= f->w;
        sy /= f->w;
        f->w += m[6];
      }
      f->x += m[0];
      f->y += m[3];
      if (!(sx >= 0 && sy >= 0 && sx < maxx && sy < maxy)) {
        if (!replicate) {
          sum += border(&p, sx, sy, weight);
          continue;
        }
        sx = clamp(sx, maxx);
        sy = clamp(sy, maxy);
      }
      int left = sx, top = sy;
      float fx = sx - left, fy = sy - top;
      int64_t at = (int64_t)top * width + left;
      int right = left < width - 1, down = top < height - 1 ? width : 0;
      float w11 = fx * fy * weight, w10 = fy * weight - w11, w01 = fx * weight - w11, w00 = weight - w01 - w10 - w11;
      sum += w00 * pixel(&p, at) + w01 * pixel(&p, at + right) + w10 * pixel(&p, at + down) + w11 * pixel(&p, at + down + right);
    }
    put(row + 3 * i, sum);
  }
}

static inline __attribute__((always_inline)) void flatten(float *restrict line, int32_t n, const uint8_t *restrict pix, int64_t stride, const gh_tap *taps, int32_t each) {
  memset(line, 0, n * sizeof *line);
  for (const gh_tap *t = taps; t < taps + each; t++) {
    const uint8_t *from = pix + t->at * stride;
    const float weight = t->weight;
    if (weight != 0)
      for (int i = 0; i < n; i++)
        line[i] += weight * from[i];
  }
}

// The same values, eight at a time.
__attribute__((target("avx2"))) static void flatten8(float *line, int32_t n, const uint8_t *pix, int64_t stride, const gh_tap *taps, int32_t each) {
  flatten(line, n, pix, stride, taps, each);
}

void gh_flatten(float *line, int32_t n, const uint8_t *pix, int64_t stride, const gh_tap *taps, int32_t each, bool avx2) {
  if (avx2)
    flatten8(line, n, pix, stride, taps, each);
  else
    flatten(line, n, pix, stride, taps, each);
}

void gh_narrow(float *row, int32_t n, const float *line, const gh_tap *taps, int32_t each) {
  for (int i = 0; i < n; i++) {
    rgb sum = {0};
    for (int k = 0; k < each; k++, taps++)
      sum += taps->weight * _mm_loadu_ps(line + 3 * taps->at);
    put(row + 3 * i, sum);
  }
}
