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

// point is a position in homogeneous coordinates.
typedef struct {
  double x, y, w;
} point;

// A path holds the positions of one sample in each pixel of a row: from + i·step for pixel i.
typedef struct {
  point from, step;
  float weight;
  bool affine, replicate;
} path;

// add1 adds a sample to pixel i of a row of n.
static inline void add1(float *row, int n, int i, const bitmap *p, const path *s) {
  const double k = s->affine ? 1 : 1 / (s->from.w + i * s->step.w);
  const rgb v = bilinear(p, (s->from.x + i * s->step.x) * k, (s->from.y + i * s->step.y) * k, s->weight, s->replicate);
  for (int c = 0; c < 3; c++)
    row[c * n + i] += v[c];
}

// split8 splits eight coordinates into whole pixels and fractions. It returns false unless all lie in [0, limit).
GH_AVX2 static inline bool split8(__m256d a, __m256d b, int32_t limit, __v8si *whole, __m256 *fraction) {
  const __m256d i = _mm256_floor_pd(a), j = _mm256_floor_pd(b);
  *whole = (__v8si)_mm256_set_m128i(_mm256_cvttpd_epi32(j), _mm256_cvttpd_epi32(i)); // NaN and overflow become negative.
  *fraction = _mm256_set_m128(_mm256_cvtpd_ps(b - j), _mm256_cvtpd_ps(a - i));
  return _mm256_movemask_ps((__m256)(~*whole & (*whole < limit))) == 255;
}

// places8 holds the offsets of eight samples' upper left pixels, and the shares of their neighbours.
typedef struct {
  __v8si at;
  __m256 fx, fy;
} places8;

// locate8 finds the samples of eight pixels from i on. It returns false if one is so near the border that it needs add1.
GH_AVX2 static inline bool locate8(places8 *out, int i, const bitmap *p, const path *s) {
  __m256d x[2], y[2];
  for (int half = 0; half < 2; half++) {
    const __m256d at = (__m256d){0, 1, 2, 3} + 4.0 * half + (double)i;
    x[half] = s->from.x + at * s->step.x, y[half] = s->from.y + at * s->step.y;
    if (!s->affine) {
      const __m256d k = 1 / (s->from.w + at * s->step.w);
      x[half] *= k, y[half] *= k;
    }
  }
  __v8si left, top;
  // load8 reads into the pixel after the neighbour.
  if (!split8(x[0], x[1], p->width - 2, &left, &out->fx) || !split8(y[0], y[1], p->height - 1, &top, &out->fy))
    return false;
  out->at = 3 * (top * p->width + left);
  return true;
}

// pairs8 holds eight bytes from each of eight offsets: red, green, blue and red; then green, blue and two spare bytes.
typedef struct {
  __m256i first, second;
} pairs8;

// load8 loads eight pixels and their right neighbours. A gather instruction is slower.
GH_AVX2 static inline pairs8 load8(const uint8_t *pix, const places8 *q) {
  __m256 v[8];
  for (int i = 0; i < 8; i++) {
    double pair;
    memcpy(&pair, pix + q->at[i], sizeof pair);
    v[i] = (__m256)_mm256_set1_pd(pair);
  }
  const __m256 a = _mm256_blend_ps(_mm256_blend_ps(v[0], v[1], 0xcc), _mm256_blend_ps(v[4], v[5], 0xcc), 0xf0);
  const __m256 b = _mm256_blend_ps(_mm256_blend_ps(v[2], v[3], 0xcc), _mm256_blend_ps(v[6], v[7], 0xcc), 0xf0);
  return (pairs8){(__m256i)_mm256_shuffle_ps(a, b, 0x88), (__m256i)_mm256_shuffle_ps(a, b, 0xdd)};
}

GH_AVX2 static inline __m256 byte8(pairs8 p, int i) {
  const __v8si pick = ((__v8si){0, 4, 8, 12, 0, 4, 8, 12} + i % 4) | ~255;
  return _mm256_cvtepi32_ps(_mm256_shuffle_epi8(i < 4 ? p.first : p.second, (__m256i)pick));
}

// STRETCH is the number of pixels whose samples are located before any is loaded, so that the loads overlap.
enum { STRETCH = 128 };

// add_stretch does what add1 does for the pixels from first on, eight at a time. It returns the first that it has left.
GH_AVX2 static int add_stretch(float *restrict row, int n, int first, int end, const bitmap p, const path s) {
  places8 places[STRETCH / 8];
  bool inside[STRETCH / 8];
  const int groups = (end - first) / 8;
  for (int g = 0; g < groups; g++)
    inside[g] = locate8(&places[g], first + 8 * g, &p, &s);
  for (int g = 0; g < groups; g++, first += 8) {
    if (!inside[g]) {
      for (int i = first; i < first + 8; i++)
        add1(row, n, i, &p, &s);
      continue;
    }
    const places8 *q = &places[g];
    __builtin_prefetch(p.pix + q->at[0] + 12 * (int64_t)p.width); // for the rows to come
    const pairs8 above = load8(p.pix, q), below = load8(p.pix + 3 * p.width, q);
    const __m256 w11 = q->fx * q->fy * s.weight, w10 = q->fy * s.weight - w11, w01 = q->fx * s.weight - w11, w00 = s.weight - w01 - w10 - w11;
    for (int c = 0; c < 3; c++) {
      const __m256 v = w00 * byte8(above, c) + w01 * byte8(above, 3 + c) + w10 * byte8(below, c) + w11 * byte8(below, 3 + c);
      _mm256_storeu_ps(row + c * n + first, _mm256_loadu_ps(row + c * n + first) + v);
    }
  }
  return first;
}

void gh_sample(float *row, int32_t n, int32_t y, const uint8_t *pix, int32_t width, int32_t height,
               const double m[9], int32_t kx, int32_t ky, int32_t replicate, bool avx2) {
  const bitmap p = {pix, width, height};
  path s = {.step = {m[0], m[3], m[6]}, .weight = 1 / (float)(kx * ky), .affine = m[6] == 0 && m[7] == 0 && m[8] == 1, .replicate = replicate};
  avx2 &= (int64_t)width * height < INT32_MAX / 3;
  memset(row, 0, 3 * sizeof *row * n);
  for (int first = 0; first < n; first += STRETCH) {
    const int end = n - first < STRETCH ? n : first + STRETCH;
    for (int k = 0; k < kx * ky; k++) {
      const double u = (k % kx + 0.5) / kx - 0.5, v = y + (k / kx + 0.5) / ky - 0.5;
      s.from = (point){m[0] * u + m[1] * v + m[2], m[3] * u + m[4] * v + m[5], m[6] * u + m[7] * v + m[8]};
      for (int i = avx2 ? add_stretch(row, n, first, end, p, s) : first; i < end; i++)
        add1(row, n, i, &p, &s);
    }
  }
}

// flatten32 computes a line 32 values at a time, whose sums stay in registers. It returns how many it has computed.
GH_AVX2 static int flatten32(float *line, int32_t n, const uint8_t *pix, int64_t stride, const gh_tap *taps, int32_t each) {
  int i = 0;
  for (; i + 32 <= n; i += 32) {
    __m256 sum[4] = {0};
    for (const gh_tap *t = taps; t < taps + each; t++) {
      const uint8_t *from = pix + t->at * stride + i;
      __builtin_prefetch(from + (each - 1) * stride); // for the next line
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

GH_INLINE void narrow(float *row, int32_t n, int32_t channels, const float *line, const gh_tap *taps, int32_t each) {
  for (int i = 0; i < n; i++) {
    rgb sum = {0};
    for (int k = 0; k < each; k++, taps++)
      sum += taps->weight * _mm_loadu_ps(line + taps->at);
    row[i] = sum[0];
    if (channels == 3)
      row[n + i] = sum[1], row[2 * n + i] = sum[2];
  }
}

void gh_narrow(float *row, int32_t n, int32_t channels, const float *line, const gh_tap *taps, int32_t each) {
  switch (each) { // The compiler unrolls the usual sizes.
  case 2:
    narrow(row, n, channels, line, taps, 2);
    break;
  case 3:
    narrow(row, n, channels, line, taps, 3);
    break;
  case 4:
    narrow(row, n, channels, line, taps, 4);
    break;
  case 5:
    narrow(row, n, channels, line, taps, 5);
    break;
  default:
    narrow(row, n, channels, line, taps, each);
  }
}
