package capture

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"strings"
	"testing"
	"time"

	"gatehouse/engine/enginetest"
	"gatehouse/store/testtier"
	"gatehouse/ui/browser/tabtest"
	"gatehouse/ui/capture/language"
)

const (
	allRules     = `{resultTypes: ["violations"], runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"]}`
	contrastRule = `{resultTypes: ["violations"], runOnly: {type: "rule", values: ["color-contrast"]}}`
	// layoutFaults lists what axe does not check: overflow, and targets below 44 px. Links in a sentence are exempt.
	layoutFaults = `[...document.querySelectorAll("html, h1, p, a, button, input, label.option")].filter((e) => {
		if (!e.checkVisibility() || e.matches("span > a, [type=checkbox]")) return false;
		const box = e.getBoundingClientRect();
		const isSmall = e.matches("a, button, input, label") && Math.min(box.width, box.height) < 43.5;
		return isSmall || !e.matches("input") && e.scrollWidth > e.clientWidth + 1 || box.left < -0.5 || box.right > innerWidth + 0.5;
	}).map((e) => "too small or too wide: " + e.outerHTML.slice(0, 150))`
)

// audit checks the page as it is now: with axe-core on a phone and in the dark, and its layout at 320 px, in landscape and on a desktop.
func audit(t *testing.T, b *tabtest.Tab, name string) {
	t.Helper()
	check := func(look, expression string) {
		t.Helper()
		b.Shot(name + "-" + look)
		for _, fault := range tabtest.Ask[[]string](b, expression) {
			t.Errorf("%s, %s: accessibility fault: %s", name, look, fault)
		}
	}
	axe := func(rules string) string {
		return `axe.run(document, ` + rules + `).then((r) => r.violations.flatMap((v) => v.nodes.map((n) => v.id + ": " + n.html + n.failureSummary)))`
	}
	if !tabtest.Ask[bool](b, `"axe" in window`) {
		tabtest.Ask[bool](b, string(enginetest.Asset(t, "axe.min.js"))+";true")
	}
	check("phone", axe(allRules))
	b.Prefer("prefers-color-scheme", "dark")
	check("dark", axe(contrastRule))
	b.Prefer("prefers-color-scheme", "light")
	b.Resize(320, 568)
	check("narrow", layoutFaults)
	b.Resize(664, 340)
	check("landscape", layoutFaults)
	b.Resize(1280, 800)
	check("desktop", layoutFaults)
	b.Resize(375, 740)
}

func TestEveryStateIsAccessible(t *testing.T) {
	testtier.Full(t)
	s := newSite(t)
	b := s.open(t)
	var code bytes.Buffer
	if err := png.Encode(&code, image.NewGray(image.Rect(0, 0, 8, 8))); err != nil {
		t.Fatal(err)
	}
	views := map[string]*View{}
	for _, state := range States() {
		views[string(state)] = fullView(state)
	}
	// States that share their markup with another are left out, or show a variation.
	for _, state := range []State{Used, Cancelled} {
		delete(views, string(state))
	}
	views["done"].BeganElsewhere = true
	views["expired"].Brand = Brand{}
	views["moved"].Follows = Selfie
	views["no_cookie"].Brand.Colour = "#ffd500"
	views["document_back"].Language, views["document_back"].Advice = "de", "Bitte fotografieren Sie auch die Rückseite Ihrer Karte."
	views["qr"], views["terms"], views["arabic"] = fullView(Device), fullView(Consent), fullView(Challenge)
	views["qr"].Move = &Move{URL: "https://bank.test/capture/start/" + strings.Repeat("x", 80), QR: code.Bytes(), Expires: 15 * time.Minute}
	views["terms"].Terms.Text = strings.Repeat("A long paragraph of the tenant’s own terms. ", 6) + "\n" + strings.Repeat("x", 200)
	views["terms"].Brand, views["terms"].Problem = Brand{Name: strings.Repeat("Specimen ", 8), Colour: "#00e5a0"}, NoConsent
	views["arabic"].Language, views["arabic"].Tries = "ar", 1

	for name, v := range views {
		s.show(b, v)
		b.Until(`!document.querySelector("#camera") || document.querySelector("[data-camera=live]")`)
		audit(t, b, name)
	}
}

func TestEveryLanguageFitsANarrowScreen(t *testing.T) {
	testtier.Full(t)
	s := newSite(t)
	b := s.open(t)
	b.Resize(320, 568)
	for _, code := range language.Codes()[1:] {
		for _, state := range []State{Back, Challenge, Ready} {
			v := fullView(state)
			v.Language = code
			s.show(b, v)
			b.Shot(fmt.Sprint(code, "-", state))
			for _, fault := range tabtest.Ask[[]string](b, layoutFaults) {
				t.Errorf("%s in %s: %s", state, code, fault)
			}
		}
	}
}
