#include "child.h"

#include <stdlib.h>

// PDFium, as far as it is used (fpdfview.h, fpdf_edit.h). Its objects are opaque.
struct library {
	int version;
	const char **fonts; // folders: none, the built-in ones are enough
	void *isolate;
	unsigned slot;
};

enum { PASSWORD = 4, SECURITY = 5 }; // FPDF_GetLastError
enum { IMAGE = 3 };                  // FPDFPageObj_GetType
enum { BGRX = 3 };                   // FPDFBitmap_BGRx
enum { ANNOTATIONS = 1, REVERSED = 16 }; // FPDF_ANNOT; red first

static int min(int a, int b) { return a < b ? a : b; }

// resolution of a page in pixels for each point: that of its finest large picture,
// or 200 dpi where it is drawn, at which a machine-readable zone is read.
static double resolution(void *page, double width, double height) {
	int (*count)(void *) = gh_symbol("FPDFPage_CountObjects");
	void *(*object)(void *, int) = gh_symbol("FPDFPage_GetObject");
	int (*type)(void *) = gh_symbol("FPDFPageObj_GetType");
	int (*bounds)(void *, float *, float *, float *, float *) = gh_symbol("FPDFPageObj_GetBounds");
	int (*size)(void *, unsigned *, unsigned *) = gh_symbol("FPDFImageObj_GetImagePixelSize");
	double finest = 0;
	for (int i = min(count(page), 1000); i-- > 0;) {
		void *o = object(page, i);
		float left, bottom, right, top;
		unsigned w, h;
		if (type(o) != IMAGE || !bounds(o, &left, &bottom, &right, &top) || !size(o, &w, &h))
			continue;
		double across = right - left, up = top - bottom;
		if (across * up < width * height / 100) // an ornament
			continue;
		double fine = (w > h ? w : h) / (across > up ? across : up);
		if (fine > finest)
			finest = fine;
	}
	return finest > 0 ? finest : 200. / 72;
}

void gh_pdf(const struct gh_job *job) {
	void (*init)(const struct library *) = gh_symbol("FPDF_InitLibraryWithConfig");
	void *(*open)(const void *, size_t, const char *) = gh_symbol("FPDF_LoadMemDocument64");
	unsigned long (*last_error)(void) = gh_symbol("FPDF_GetLastError");
	int (*count)(void *) = gh_symbol("FPDF_GetPageCount");
	void *(*load)(void *, int) = gh_symbol("FPDF_LoadPage");
	void (*close)(void *) = gh_symbol("FPDF_ClosePage");
	float (*page_width)(void *) = gh_symbol("FPDF_GetPageWidthF");
	float (*page_height)(void *) = gh_symbol("FPDF_GetPageHeightF");
	void *(*bitmap)(int, int, int, void *, int) = gh_symbol("FPDFBitmap_CreateEx");
	int (*fill)(void *, int, int, int, int, unsigned long) = gh_symbol("FPDFBitmap_FillRect");
	void (*render)(void *, void *, int, int, int, int, int, int) = gh_symbol("FPDF_RenderPageBitmap");
	void (*destroy)(void *) = gh_symbol("FPDFBitmap_Destroy");

	init(&(struct library){.version = 2});
	size_t length;
	uint8_t *data = gh_chunk(&length);
	void *document = data ? open(data, length, NULL) : NULL;
	if (!document) {
		unsigned long why = last_error();
		if (why == PASSWORD || why == SECURITY)
			gh_fail(GH_UNSUPPORTED, "it is encrypted; save it without a password");
		gh_fail(GH_DAMAGED, "it cannot be opened");
	}
	int pages = count(document);
	if (pages > job->height)
		gh_fail(GH_TOO_LARGE, "it has %d pages, at most %d are looked at; send those of the document", pages, job->height);
	if (job->skip > 0) // only the page with this number, if there is one
		pages = min(pages, job->skip);
	for (int i = job->skip > 0 ? job->skip - 1 : 0; i < pages; i++) {
		void *page = load(document, i);
		if (!page)
			gh_fail(GH_DAMAGED, "page %d cannot be opened", i + 1);
		double width = page_width(page), height = page_height(page);
		if (!(width >= 1 && height >= 1))
			gh_fail(GH_DAMAGED, "page %d has no size", i + 1);
		double fine = resolution(page, width, height), longer = width > height ? width : height;
		int32_t full[2] = {width * fine + .5, height * fine + .5};
		if (longer * fine > 65535 || (double)full[0] * full[1] > job->width)
			gh_fail(GH_TOO_LARGE, "page %d has %.0f×%.0f pixels", i + 1, width * fine, height * fine);
		int reduce = 1;
		while (job->reduce > 0 && reduce < 8 && longer * fine / (2 * reduce) >= job->reduce)
			reduce *= 2;
		int w = (full[0] + reduce - 1) / reduce, h = (full[1] + reduce - 1) / reduce;
		uint8_t *pixels = malloc((size_t)4 * w * h);
		void *sheet = pixels && w > 0 && h > 0 ? bitmap(w, h, BGRX, pixels, 4 * w) : NULL;
		if (!sheet || !fill(sheet, 0, 0, w, h, 0xffffffff))
			gh_fail(GH_TOO_LARGE, "it needs too much memory");
		render(sheet, page, 0, 0, w, h, 0, ANNOTATIONS | REVERSED);
		for (size_t k = 0; k < (size_t)w * h; k++)
			for (int c = 0; c < 3; c++)
				pixels[3 * k + c] = pixels[4 * k + c];
		int32_t head[4] = {w, h, full[0], full[1]};
		gh_write(head, sizeof head);
		gh_write(pixels, (size_t)3 * w * h);
		destroy(sheet);
		close(page);
		free(pixels);
	}
}
