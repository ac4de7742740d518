// The child side: pictures from stdin to stdout, inside the sandbox.
#include <stddef.h>
#include <stdint.h>

// These are the exit codes that exitError in sandbox.go reads. Any other exit is a crash.
enum { GH_DAMAGED = 10, GH_UNSUPPORTED, GH_TOO_LARGE, GH_SYSTEM, GH_TRUNCATED, GH_STARVED };

// struct gh_job is what the parent asks for (Job in sandbox.go).
struct gh_job {
	int32_t width, height;           // of the whole picture
	int32_t tile_width, tile_height; // it is a grid of these
	int32_t reduce;                  // 1, 2, 4 or 8
	int32_t skip;                    // sizes of a JPEG 2000 that are left out
	int32_t matrix, full_range;      // of the colours (ITU-T H.273); -1: as the stream says
};

// struct gh_image is a decoded tile: luma and chroma, or red, green and blue.
struct gh_image {
	struct gh_plane {
		const uint8_t *data;
		ptrdiff_t stride; // in bytes
		int width, height;
		int bits; // more than 8: two bytes a sample
	} planes[3];
	int grey;
	int matrix, full_range;
};

_Noreturn void gh_fail(int code, const char *format, ...) __attribute__((format(printf, 2, 3)));

// gh_symbol finds a function of the loaded library.
void *gh_symbol(const char *name);

// gh_chunk reads the next piece of the input, and 64 zeros after it that belong to
// nothing; NULL at the end of a tile. It is the caller's to free.
uint8_t *gh_chunk(size_t *length);

// gh_tiles is the number of tiles in the picture; gh_tile paints the next.
int gh_tiles(const struct gh_job *job);
void gh_tile(const struct gh_job *job, const struct gh_image *image);

// gh_write sends bytes to the parent.
void gh_write(const void *data, size_t length);

void gh_hevc(const struct gh_job *job);
void gh_av1(const struct gh_job *job);
void gh_jp2(const struct gh_job *job);
void gh_pdf(const struct gh_job *job);
void gh_jpeg(const struct gh_job *job);
