#include "sample.h"

#include <immintrin.h> // SSE2, which every x86-64 has, unless a function says AVX2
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

// bilinear returns the picture's value at a point, times weight.
static inline rgb bilinear(const bitmap *p, double x, double y, float weight, bool replicate) {
  const double maxx = p->width - 1, maxy = p->height - 1;
  if (!(x >= 0 && y >= 0 && x < maxx && y < maxy)) {
    if (!replicate)
      return border(p, x, y, weight);
    x = clamp(x, maxx);
    y = clamp(y, maxy);
  }
  int left = x, top = y;
  float fx = x - left, fy = y - top;
  int64_t at = (int64_t)top * p->width + left;
  int right = left < p->width - 1, down = top < p->height - 1 ? p->width : 0;
  float w11 = fx * fy * weight, w10 = fy * weight - w11, w01 = fx * weight - w11, w00 = weight - w01 - w10 - w11;
  return w00 * pixel(p, at) + w01 * pixel(p, at + right) + w10 * pixel(p, at + down) + w11 * pixel(p, at + down + right);
}

// The AVX2 functions do the arithmetic of the others in the same order, and without fused multiply-add, so that
// a face has the same template on every processor.
#define AVX2 __attribute__((target("avx2")))

// point is a position in homogeneous coordinates.
typedef struct {
  double x, y, w;
} point;

// split8 splits eight coordinates into whole pixels and fractions, after clamping them to [0, limit]. It returns
// false if a coordinate lies outside, and outside is black.
AVX2 static inline bool split8(__m256d a, __m256d b, double limit, bool replicate, __m256i *whole, __m256 *fraction) {
  if (!replicate && _mm256_movemask_pd((__m256d)((a >= 0) & (a < limit) & (b >= 0) & (b < limit))) != 15)
    return false;
  a = _mm256_min_pd(_mm256_max_pd(a, _mm256_setzero_pd()), _mm256_set1_pd(limit)); // NaN becomes 0
  b = _mm256_min_pd(_mm256_max_pd(b, _mm256_setzero_pd()), _mm256_set1_pd(limit));
  __m128i i = _mm256_cvttpd_epi32(a), j = _mm256_cvttpd_epi32(b);
  *whole = _mm256_set_m128i(j, i);
  *fraction = _mm256_set_m128(_mm256_cvtpd_ps(b - _mm256_cvtepi32_pd(j)), _mm256_cvtpd_ps(a - _mm256_cvtepi32_pd(i)));
  return true;
}

// pairs8 holds eight bytes from each of eight offsets: red, green, blue and red; then green, blue and two spare bytes.
typedef struct {
  __m256i first, second;
} pairs8;

// load8 loads the pixels at eight offsets, and their right neighbours. A gather instruction is slower.
AVX2 static inline pairs8 load8(const uint8_t *pix, __m256i offsets) {
  int32_t at[8];
  int64_t v[8];
  memcpy(at, &offsets, sizeof at);
  for (int i = 0; i < 8; i++)
    memcpy(&v[i], pix + at[i], sizeof v[i]);
  __m256 a = (__m256)(__m256i){v[0], v[1], v[4], v[5]}, b = (__m256)(__m256i){v[2], v[3], v[6], v[7]};
  return (pairs8){(__m256i)_mm256_shuffle_ps(a, b, 0x88), (__m256i)_mm256_shuffle_ps(a, b, 0xdd)};
}

AVX2 static inline __m256 byte8(pairs8 p, int i) {
  return _mm256_cvtepi32_ps(_mm256_and_si256(_mm256_srli_epi32(i < 4 ? p.first : p.second, 8 * (i % 4)), _mm256_set1_epi32(255)));
}

// add8 adds eight weighted bilinear samples to sum. It returns false if they need the care of bilinear.
AVX2 static inline bool add8(__m256 sum[3], const bitmap *p, const double x[8], const double y[8], float weight, bool replicate) {
  __m256i left, top;
  __m256 fx, fy;
  if (!split8((__m256d){x[0], x[1], x[2], x[3]}, (__m256d){x[4], x[5], x[6], x[7]}, p->width - 1, replicate, &left, &fx) ||
      !split8((__m256d){y[0], y[1], y[2], y[3]}, (__m256d){y[4], y[5], y[6], y[7]}, p->height - 1, replicate, &top, &fy))
    return false;
  // In the last column and row, the neighbours have the weight 0.
  const __v8si upper = 3 * ((__v8si)top * p->width + (__v8si)left), lower = upper + (((__v8si)top < p->height - 1) & 3 * p->width);
  if (_mm256_movemask_epi8((__m256i)(lower > 3 * p->width * p->height - 8)))
    return false;
  const pairs8 above = load8(p->pix, (__m256i)upper), below = load8(p->pix, (__m256i)lower);
  const __m256 w11 = fx * fy * weight, w10 = fy * weight - w11, w01 = fx * weight - w11, w00 = weight - w01 - w10 - w11;
  for (int c = 0; c < 3; c++)
    sum[c] += w00 * byte8(above, c) + w01 * byte8(above, 3 + c) + w10 * byte8(below, c) + w11 * byte8(below, 3 + c);
  return true;
}

// sample8 computes eight pixels from the samples at from, which it advances by step.
AVX2 static void sample8(float *restrict row, const bitmap *restrict p, point *restrict from, int all, point step, bool affine, bool replicate) {
  const float weight = 1 / (float)all;
  __m256 sum[3] = {0};
  for (point *f = from; f < from + all; f++) {
    double x[9] = {f->x}, y[9] = {f->y};
    for (int i = 0; i < 8; i++)
      x[i + 1] = x[i] + step.x, y[i + 1] = y[i] + step.y;
    f->x = x[8], f->y = y[8];
    if (!affine) {
      double w[8];
      for (int i = 0; i < 8; i++)
        w[i] = f->w, f->w += step.w;
      for (int i = 0; i < 8; i++)
        x[i] /= w[i], y[i] /= w[i];
    }
    if (add8(sum, p, x, y, weight, replicate))
      continue;
    rgb v[8];
    for (int i = 0; i < 8; i++)
      v[i] = bilinear(p, x[i], y[i], weight, replicate);
    for (int c = 0; c < 3; c++)
      sum[c] += (__m256){v[0][c], v[1][c], v[2][c], v[3][c], v[4][c], v[5][c], v[6][c], v[7][c]};
  }
  for (int i = 0; i < 8; i++)
    put(row + 3 * i, (rgb){sum[0][i], sum[1][i], sum[2][i]});
}

void gh_sample(float *row, int32_t n, int32_t y, const uint8_t *pix, int32_t width, int32_t height,
               const double m[9], int32_t kx, int32_t ky, int32_t replicate, bool avx2) {
  const bitmap p = {pix, width, height};
  const int affine = m[6] == 0 && m[7] == 0 && m[8] == 1, all = kx * ky;
  const float weight = 1 / (float)all;
  point from[GH_SAMPLES * GH_SAMPLES];
  for (int k = 0; k < all; k++) {
    double u = (k % kx + 0.5) / kx - 0.5, v = y + (k / kx + 0.5) / ky - 0.5;
    from[k].x = m[0] * u + m[1] * v + m[2];
    from[k].y = m[3] * u + m[4] * v + m[5];
    from[k].w = m[6] * u + m[7] * v + m[8];
  }
  int i = 0;
  if (avx2 && (int64_t)width * height < INT32_MAX / 3)
    for (; i + 8 <= n; i += 8)
      sample8(row + 3 * i, &p, from, all, (point){m[0], m[3], m[6]}, affine, replicate);
  for (; i < n; i++) {
    rgb sum = {0};
    for (point *f = from; f < from + all; f++) {
      double sx = f->x, sy = f->y;
      if (!affine) {
        sx /= f->w;
        sy /= f->w;
        f->w += m[6];
      }
      f->x += m[0];
      f->y += m[3];
      sum += bilinear(&p, sx, sy, weight, replicate);
    }
    put(row + 3 * i, sum);
  }
}

// flatten32 computes a line 32 values at a time, whose sums stay in registers. It returns how many it has computed.
AVX2 static int flatten32(float *line, int32_t n, const uint8_t *pix, int64_t stride, const gh_tap *taps, int32_t each) {
  int i = 0;
  for (; i + 32 <= n; i += 32) {
    __m256 sum[4] = {0};
    for (const gh_tap *t = taps; t < taps + each; t++) {
      const uint8_t *from = pix + t->at * stride + i;
      if (t->weight != 0)
        for (int k = 0; k < 4; k++)
          sum[k] += t->weight * _mm256_cvtepi32_ps(_mm256_cvtepu8_epi32(_mm_loadl_epi64((const __m128i *)(from + 8 * k))));
    }
    for (int k = 0; k < 4; k++)
      _mm256_storeu_ps(line + i + 8 * k, sum[k]);
  }
  return i;
}

void gh_flatten(float *restrict line, int32_t n, const uint8_t *restrict pix, int64_t stride, const gh_tap *taps, int32_t each, bool avx2) {
  const int done = avx2 ? flatten32(line, n, pix, stride, taps, each) : 0;
  memset(line + done, 0, (n - done) * sizeof *line);
  for (const gh_tap *t = taps; t < taps + each; t++) {
    const uint8_t *from = pix + t->at * stride;
    const float weight = t->weight;
    if (weight != 0)
      for (int i = done; i < n; i++)
        line[i] += weight * from[i];
  }
}

static inline __attribute__((always_inline)) void narrow(float *row, int32_t n, const float *line, const gh_tap *taps, int32_t each) {
  for (int i = 0; i < n; i++) {
    rgb sum = {0};
    for (int k = 0; k < each; k++, taps++)
      sum += taps->weight * _mm_loadu_ps(line + 3 * (int64_t)taps->at);
    put(row + 3 * i, sum);
  }
}

void gh_narrow(float *row, int32_t n, const float *line, const gh_tap *taps, int32_t each) {
  switch (each) { // The compiler unrolls the usual sizes.
  case 3:
    narrow(row, n, line, taps, 3);
    break;
  case 4:
    narrow(row, n, line, taps, 4);
    break;
  case 5:
    narrow(row, n, line, taps, 5);
    break;
  default:
    narrow(row, n, line, taps, each);
  }
}
