package site

import (
	"bytes"
	"html"
	"regexp"
	"strings"

	"gatehouse/appliance/base/manual"
)

var (
	apiHeading = regexp.MustCompile(`<h([23]) id="([^"]+)">(.*?)</h[23]>`)
	apiAnchor  = regexp.MustCompile(`<\w+ id="([^"]+)"`)
	anyTag     = regexp.MustCompile(`<[^>]*>`)
)

// parseAPI takes the body of the API reference, so that it gets the site's style, navigation and search. Patterns
// suffice, because cmd/generate/api writes that file.
func parseAPI(document []byte) *page {
	_, body, _ := bytes.Cut(document, []byte("<body>"))
	body, _, _ = bytes.Cut(body, []byte("</body>"))
	p := &page{source: apiSource, title: "API reference", content: bytes.Replace(body, []byte("<nav>"), []byte(`<nav aria-label="Operations">`), 1)}
	for _, m := range apiAnchor.FindAllSubmatch(body, -1) {
		p.anchors = append(p.anchors, string(m[1]))
	}
	plain := func(markup []byte) string {
		return strings.Join(strings.Fields(html.UnescapeString(string(anyTag.ReplaceAll(markup, []byte(" "))))), " ")
	}
	headings := apiHeading.FindAllSubmatchIndex(body, -1)
	for i, m := range headings {
		end := len(body)
		if i+1 < len(headings) {
			end = headings[i+1][0]
		}
		p.sections = append(p.sections, &section{Section: manual.Section{Title: plain(body[m[6]:m[7]]), Anchors: []string{string(body[m[4]:m[5]])}},
			level: int(body[m[2]] - '0'), text: plain(body[m[1]:end])})
	}
	if len(headings) == 0 {
		p.faults = append(p.faults, "the API reference has no sections")
	}
	return p
}
