#include <stdbool.h>
#include <stdint.h>

// The size of a character cell in samples.
enum { GH_CELL_W = 14, GH_CELL_H = 21 };

// gh_cell takes bilinear samples of a grey picture of at least 2×2 pixels, from x, y on in steps
// of dx, dy. Outside is the nearest pixel.
void gh_cell(float *cell, const float *px, int32_t width, int32_t height, double x, double y, double dx, double dy, bool avx2);

// gh_correlate writes the correlations of a cell's ink with n glyphs. They are 0 unless its standard deviation exceeds least.
void gh_correlate(float *out, const float *cell, const float *glyphs, int32_t n, float least, bool avx2);
