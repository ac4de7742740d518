package document

import "gatehouse/engine/picture"

// Measurement is one quality measurement of a document picture.
type Measurement struct {
	Value  float64 `json:"value"`
	Unit   string  `json:"unit"`
	Passed bool    `json:"passed"`
}

// Quality holds the measurements by name.
type Quality map[string]Measurement

// Measurement names and thresholds. The ranges on 16 specimen photographs were 93–4233, 119–234 and
// 5.7–38.
const (
	Sharpness  = "sharpness"  // variance of the Laplacian at a long side of 640
	Brightness = "brightness" // mean grey, 0..255
	Resolution = "resolution" // original pixels per MRZ character

	qualitySide                  = 640
	minSharpness                 = 60
	minBrightness, maxBrightness = 60, 245
	minResolution                = 6
)

// IsBlurred reports whether the picture is blurred. An entirely black or white picture does not count as
// blurred.
func (q Quality) IsBlurred() bool { return !q[Sharpness].Passed && q[Brightness].Passed }

// measureQuality measures a picture.
func measureQuality(p *picture.Picture) Quality {
	k := min(1, float64(qualitySide)/float64(max(p.Width, p.Height)))
	w, h := max(1, int(float64(p.Width)*k)), max(1, int(float64(p.Height)*k))
	luma := p.Luma(w, h)
	sum := 0.0
	for _, v := range luma {
		sum += float64(v)
	}
	q := Quality{}
	mean := sum / float64(len(luma))
	q[Brightness] = Measurement{mean, "grey", mean >= minBrightness && mean <= maxBrightness}
	sharp := picture.Sharpness(luma, w, h)
	q[Sharpness] = Measurement{sharp, "variance", sharp >= minSharpness}
	return q
}

// measureOutlined measures the document alone if the picture as a whole fails, as it does for a small document on a plain or dark table.
func (s *side) measureOutlined() {
	if len(s.candidates) == 0 || s.Quality[Sharpness].Passed && s.Quality[Brightness].Passed {
		return
	}
	page := s.rectify(s.candidates[0].Quad, qualitySide)
	for name, m := range measureQuality(page.Picture) {
		if m.Passed {
			s.Quality[name] = m
		}
	}
}
