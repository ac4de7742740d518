#include "child.h"

#include <stdio.h>
#include <stdlib.h>

#include <jpeglib.h>
#include <jerror.h>

// A progressive file may repeat scans without end; real ones have about ten.
#define MAX_SCANS 100
// Rows go to the parent in pieces of about this size, which a pipe takes at once.
#define PIECE (64 << 10)

struct progress {
	int scanning; // the header was read
	int ended;    // the file, before its end was marked
};

static _Noreturn void fail(j_common_ptr c, int code) {
	char text[JMSG_LENGTH_MAX];
	if (((struct progress *)c->client_data)->ended && code == GH_DAMAGED) { // whatever is wrong after the end
		c->err->msg_code = JWRN_JPEG_EOF;
		code = GH_TRUNCATED;
	}
	c->err->format_message(c, text);
	gh_fail(code, "%s", text);
}

static void on_error(j_common_ptr c) {
	switch (c->err->msg_code) {
	case JERR_INPUT_EOF:
	case JERR_INPUT_EMPTY:
		fail(c, GH_TRUNCATED);
	case JERR_IMAGE_TOO_BIG:
	case JERR_OUT_OF_MEMORY:
		fail(c, GH_TOO_LARGE);
	case JERR_BAD_PRECISION:
	case JERR_SOF_UNSUPPORTED:
	case JERR_CONVERSION_NOTIMPL:
	case JERR_FRACT_SAMPLE_NOTIMPL:
	case JERR_CCIR601_NOTIMPL:
		fail(c, GH_UNSUPPORTED);
	default:
		fail(c, GH_DAMAGED);
	}
}

// libjpeg calls damage a warning and paints on; we refuse the picture, unless the
// warning is of something that costs no pixel.
static void on_message(j_common_ptr c, int level) {
	struct progress *p = c->client_data;
	if (level >= 0)
		return; // trace
	switch (c->err->msg_code) {
	case JWRN_EXTRANEOUS_DATA: // stuffing between segments: some cameras write it
	case JWRN_NOT_SEQUENTIAL:  // a scan header with parameters of a progressive one: Samsung's selfies
	case JWRN_ADOBE_XFORM:
	case JWRN_JFIF_MAJOR:
		return;
	case JWRN_JPEG_EOF:
		p->ended = 1;
		// The last pixels may be there all the same: where they are not, another
		// warning follows. Arithmetic coding gives none, it takes what lacks for zeros.
		if (p->scanning && !((j_decompress_ptr)c)->arith_code)
			return;
		fail(c, GH_TRUNCATED);
	default:
		fail(c, GH_DAMAGED);
	}
}

static void on_progress(j_common_ptr c) {
	if (((j_decompress_ptr)c)->input_scan_number > MAX_SCANS)
		gh_fail(GH_DAMAGED, "too many scans");
}

// complete says whether the scans had all that there is of a picture. Where the
// end was marked, a progressive file may have left out the finest bits.
static int complete(j_decompress_ptr c, int ended) {
	for (int i = 0; i < c->num_components; i++) {
		if (!c->comp_info[i].quant_table) // no scan had it
			return 0;
		for (int k = 0; ended && c->coef_bits && k < DCTSIZE2; k++)
			if (c->coef_bits[i][k] != 0)
				return 0;
	}
	return 1;
}

// Adobe writes CMYK inverted: 255 is no ink.
static void cmyk_to_rgb(const uint8_t *in, uint8_t *out, int width, int inverted) {
	for (int x = 0; x < width; x++, in += 4, out += 3) {
		for (int c = 0; c < 3; c++) {
			int ink = inverted ? in[c] : 255 - in[c];
			int black = inverted ? in[3] : 255 - in[3];
			out[c] = (ink * black + 127) / 255;
		}
	}
}

// send_rows decodes the picture and writes it as RGB.
static void send_rows(j_decompress_ptr c, int cmyk) {
	size_t line = (size_t)3 * c->output_width, filled = 0;
	uint8_t *piece = malloc(PIECE + line), *inks = malloc((size_t)4 * c->output_width);
	if (!piece || !inks)
		gh_fail(GH_TOO_LARGE, "it needs too much memory");
	while (c->output_scanline < c->output_height) {
		JSAMPROW target = cmyk ? inks : piece + filled;
		jpeg_read_scanlines(c, &target, 1);
		if (cmyk)
			cmyk_to_rgb(inks, piece + filled, c->output_width, c->saw_Adobe_marker);
		if ((filled += line) >= PIECE || c->output_scanline == c->output_height)
			gh_write(piece, filled), filled = 0;
	}
	// What follows the last pixel is not looked at: another picture, a video, nothing.
	free(piece);
	free(inks);
}

void gh_jpeg(const struct gh_job *job) {
	size_t length, none;
	uint8_t *data = gh_chunk(&length);
	if (!data || gh_chunk(&none))
		gh_fail(GH_SYSTEM, "a JPEG picture must be one piece");
	struct progress p = {0};
	struct jpeg_error_mgr errors;
	struct jpeg_progress_mgr monitor = {.progress_monitor = on_progress};
	struct jpeg_decompress_struct c = {.err = jpeg_std_error(&errors), .client_data = &p};
	errors.error_exit = on_error;
	errors.emit_message = on_message;
	jpeg_create_decompress(&c);
	c.progress = &monitor;
	jpeg_mem_src(&c, data, length);
	jpeg_read_header(&c, TRUE);
	if ((int)c.image_width != job->width || (int)c.image_height != job->height)
		gh_fail(GH_DAMAGED, "the size changed while reading");
	int cmyk = c.jpeg_color_space == JCS_CMYK || c.jpeg_color_space == JCS_YCCK;
	c.out_color_space = cmyk ? JCS_CMYK : JCS_RGB;
	c.scale_num = 1;
	c.scale_denom = job->reduce;
	p.scanning = 1;
	jpeg_start_decompress(&c);
	if (!complete(&c, p.ended))
		gh_fail(GH_TRUNCATED, "scans are missing");
	send_rows(&c, cmyk);
	jpeg_destroy_decompress(&c);
	free(data);
}
