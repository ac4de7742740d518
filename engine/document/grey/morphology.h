#include <stddef.h>
#include <stdint.h>

// gh_larger and gh_smaller write the maximum and minimum of n pixel pairs to a. b may begin within a.
void gh_larger(uint8_t *a, const uint8_t *b, size_t n);
void gh_smaller(uint8_t *a, const uint8_t *b, size_t n);

// gh_subtract subtracts n pixels from dst.
void gh_subtract(uint8_t *dst, const uint8_t *px, size_t n);

// gh_divide writes level · a / b, up to 255. A b of 0 counts as 1.
void gh_divide(uint8_t *dst, const uint8_t *a, const uint8_t *b, size_t n, float level);

// gh_binarise writes on for the pixels above a threshold, and 0 for the others.
void gh_binarise(uint8_t *dst, const uint8_t *px, size_t n, uint8_t threshold, uint8_t on);

// gh_binomial filters the row b, which lies between a and c. Its ends are mirrored.
void gh_binomial(uint8_t *dst, const uint8_t *a, const uint8_t *b, const uint8_t *c, size_t n);

// gh_scharr writes the magnitudes of the derivative along the row b, except at its ends, and returns the largest.
int16_t gh_scharr(int16_t *dst, const uint8_t *a, const uint8_t *b, const uint8_t *c, size_t n);

// gh_stretch maps values from 0..most to 0..255.
void gh_stretch(uint8_t *dst, const int16_t *values, size_t n, int16_t most);
