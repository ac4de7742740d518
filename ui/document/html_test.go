package document

import (
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"
)

func renderHTML(t testing.TB, d *Document) string {
	t.Helper()
	var b strings.Builder
	if err := HTML(t.Context(), &b, d); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// checkInert checks that a page has only the template's elements, loads nothing, and that its policy allows its style sheet.
func checkInert(t testing.TB, page string) {
	elements := strings.Fields("html head meta title style body header main footer section h1 h2 h3 p b span br mark code small div dl dt dd " +
		"table thead tbody tr th td figure figcaption img")
	attributes := strings.Fields("lang charset http-equiv content name class id dir tabindex scope src width height alt")
	root, err := html.Parse(strings.NewReader(page))
	if err != nil {
		t.Fatal(err)
	}
	for n := range root.Descendants() {
		if n.Type == html.ElementNode && !slices.Contains(elements, n.Data) {
			t.Errorf("the page has the element %s", n.Data)
		}
		for _, a := range n.Attr {
			if !slices.Contains(attributes, a.Key) || a.Key == "src" && !strings.HasPrefix(a.Val, "data:image/jpeg;base64,") {
				t.Errorf("%s has the attribute %s=%q", n.Data, a.Key, a.Val)
			}
		}
		if n.Type == html.ElementNode && n.Data == "style" {
			sum := sha256.Sum256([]byte(n.FirstChild.Data))
			if !strings.Contains(html.UnescapeString(page), base64.StdEncoding.EncodeToString(sum[:])) {
				t.Error("the policy does not allow the style sheet")
			}
		}
	}
	if i := strings.IndexFunc(page, func(r rune) bool { return r != '\n' && isControl(r) }); i >= 0 {
		t.Errorf("the page has a control character at %d", i)
	}
}

func TestHTML(t *testing.T) {
	d := sample(t)
	d.Summary = append(d.Summary, Paragraph("王"))
	page := renderHTML(t, d)
	keep(t, "sample.html", []byte(page))
	checkInert(t, page)
	for _, want := range []string{`<html lang="en-GB">`, "<title>KYC report č. 7</title>", `<span dir="rtl">` + names[4], "&lt;b&gt;(x)", "202E]</mark>", "王",
		`alt="Selfie"`, noPicture, "None.", `class="notice good"`, `<td class="number">`} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
}
