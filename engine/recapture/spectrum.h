enum { GH_TILE = 64 };

// gh_power_spectrum transforms a tile of complex values, less their mean, under a window. twiddle holds the first half of the
// complex roots of unity.
void gh_power_spectrum(float *power, const double *tile, const double *window, const float *twiddle);

// gh_smooth writes the mean of each bin and its eight neighbours, which wrap around.
void gh_smooth(float *out, const float *power);
