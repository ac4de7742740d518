#include "spectrum.h"

enum { N = GH_TILE };

typedef struct {
  float re[N], im[N];
} line;

// reversed returns an index with its bits in the opposite order.
static inline int reversed(int i) { return (i & 1) << 5 | (i & 2) << 3 | (i & 4) << 1 | (i & 8) >> 1 | (i & 16) >> 3 | i >> 5; }

static inline void butterfly(line *restrict even, line *restrict odd, const float w[2]) {
  const float cos = w[0], sin = w[1];
  for (int x = 0; x < N; x++) {
    const float re = cos * odd->re[x] - sin * odd->im[x], im = cos * odd->im[x] + sin * odd->re[x];
    odd->re[x] = even->re[x] - re, odd->im[x] = even->im[x] - im;
    even->re[x] += re, even->im[x] += im;
  }
}

// transform computes the Fourier transforms of all columns at once (radix-2 Cooley-Tukey). The rows come in reversed order.
static void transform(line rows[N], const float *twiddle) {
  for (int half = 1; half < N; half *= 2)
    for (int k = 0; k < half; k++)
      for (int y = k; y < N; y += 2 * half)
        butterfly(&rows[y], &rows[y + half], twiddle + k * N / half);
}

void gh_power_spectrum(float *restrict power, const double *tile, const double *window, const float *twiddle) {
  double mean[2] = {0};
  for (int y = 0; y < N; y++)
    for (int x = 0; x < N; x++)
      for (int part = 0; part < 2; part++)
        mean[part] += window[y] * window[x] * tile[2 * (y * N + x) + part];
  line columns[N], rows[N];
  for (int x = 0; x < N; x++)
    for (int y = 0; y < N; y++) {
      const double *v = tile + 2 * (y * N + x), weight = 2 * window[x] * window[y];
      columns[reversed(x)].re[y] = weight * (v[0] - mean[0]), columns[reversed(x)].im[y] = weight * (v[1] - mean[1]);
    }
  transform(columns, twiddle);
  for (int y = 0; y < N; y++)
    for (int x = 0; x < N; x++)
      rows[reversed(y)].re[x] = columns[x].re[y], rows[reversed(y)].im[x] = columns[x].im[y];
  transform(rows, twiddle);
  for (int y = 0; y < N; y++)
    for (int x = 0; x < N; x++)
      power[y * N + x] = rows[y].re[x] * rows[y].re[x] + rows[y].im[x] * rows[y].im[x];
}

void gh_smooth(float *restrict out, const float *restrict power) {
  for (int y = 0; y < N; y++) {
    float sum[N + 2];
    for (int x = 0; x < N; x++)
      sum[x + 1] = power[(y + N - 1) % N * N + x] + power[y * N + x] + power[(y + 1) % N * N + x];
    sum[0] = sum[N], sum[N + 1] = sum[1];
    for (int x = 0; x < N; x++)
      out[y * N + x] = (sum[x] + sum[x + 1] + sum[x + 2]) * (1.0f / 9);
  }
}
