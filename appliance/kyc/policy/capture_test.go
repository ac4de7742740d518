package policy_test

import (
	"bytes"
	"encoding/base64"
	"image"
	"image/png"
	"strings"
	"testing"

	"gatehouse/appliance/kyc/policy"
)

func TestCaptureSettings(t *testing.T) {
	logo := func(width, cut int) string {
		var b bytes.Buffer
		if err := png.Encode(&b, image.NewGray(image.Rect(0, 0, width, 1))); err != nil {
			t.Fatal(err)
		}
		return base64.StdEncoding.EncodeToString(b.Bytes()[:b.Len()-cut])
	}
	good := logo(10, 0)
	for member, mistake := range map[string]string{
		`logo: "data:image/png;base64,` + good[:8] + `\n` + good[8:] + `"`: "",
		`consent: {ar: {version: v1, text: "أوافق\nنعم"}}`:                 "",
		`return_url: "https://bank.example/a?b=c"`:                         "",

		`logo: logo.png`:                                  "in base64",
		`logo: "` + logo(10, 20) + `"`:                    "not a complete PNG",
		`logo: "` + logo(3000, 0) + `"`:                   "at most 2048",
		`logo: iVBORw0K` + strings.Repeat("AAAA", 11_000): "larger than 32 KiB",
		`logo: /9j/` + strings.Repeat("AAAA", 11_000):     "must be a PNG file: save",
		`return_url: "http://bank.example/"`:              "must start with https://",
		`return_url: "javascript:alert(1)"`:               "return_url must",
		`return_url: "https://me:secret@bank.example/"`:   "return_url must",
		`help: "<b>"`: "plain text",
		`consent: {it: {version: v1, text: Sì}}`:  "must be one of",
		`consent: {en: {text: I agree}}`:          "version must",
		`consent: {en: {version: v1, text: " "}}`: "text must",
	} {
		_, _, err := policy.ReadSettings([]byte("format: 1\ncapture: {"+member+"}\n"), around())
		if (err == nil) != (mistake == "") || err != nil && !strings.Contains(err.Error(), mistake) {
			t.Errorf("%.60s: got %v, want %q", member, err, mistake)
		}
	}
}
