package console_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/chromedp/cdproto/page"
	"github.com/stretchr/testify/require"

	"gatehouse/engine"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/specimen"
)

// drawings holds the pictures of an invented person, as data URLs.
type drawings struct{ portrait, selfie, passport string }

func dataURL(picture []byte) string {
	return "data:" + http.DetectContentType(picture) + ";base64," + base64.StdEncoding.EncodeToString(picture)
}

// showHTML replaces the page, so that the browser can serve as a drawing program.
func (b *tab) showHTML(width, height int64, html string) {
	b.t.Helper()
	b.setDisplay(display{width: width, height: height, scale: 1})
	evaluate[string](b, fmt.Sprintf(`document.documentElement.innerHTML = %q, ""`, `<body style="margin: 0; overflow: hidden">`+html))
	b.awaitPictures()
}

func (b *tab) awaitPictures() {
	b.t.Helper()
	evaluate[bool](b, `Promise.all([document.fonts.ready, ...[...document.images].filter((e) => e.src).map((e) => e.decode())]).then(() => true)`)
}

// useOwnFont sets the page in the font of the reports, so that the screenshots do not depend on the machine's fonts.
func (b *tab) useOwnFont() {
	b.t.Helper()
	for style, weight := range map[string]string{"Regular": "400", "Bold": "700"} {
		file := dataURL(enginetest.Asset(b.t, "fonts/NotoSans-"+style+".ttf"))
		evaluate[bool](b, fmt.Sprintf(`new FontFace("own", "url(%s)", { weight: %q }).load().then((f) => !!document.fonts.add(f))`, file, weight))
	}
	evaluate[string](b, `document.body.style.setProperty("--font", "own"), document.body.style.fontFamily = "own"`)
}

func (b *tab) png() []byte {
	b.t.Helper()
	return call(b, page.CaptureScreenshot, page.CaptureScreenshotParams{}).Data
}

// drawPerson draws a holder's passport, and a selfie with another colour of hair.
func (b *tab) drawPerson(holder *mrz.Fields) drawings {
	b.t.Helper()
	svg, err := os.ReadFile("testdata/face.svg")
	require.NoError(b.t, err)
	drawFace := func(wall, hair, shirt string) []byte {
		b.showHTML(450, 600, strings.NewReplacer("WALL", wall, "HAIR", hair, "SHIRT", shirt).Replace(string(svg)))
		return b.png()
	}
	portrait, selfie := drawFace("#dde3ea", "#3d2c24", "#44506b"), drawFace("#c9d6cd", "#84502f", "#2f6b8a")
	decoded, err := engine.Decode(b.t.Context(), portrait)
	require.NoError(b.t, err)
	font := enginetest.Asset(b.t, "OCRB.otf")
	drawn, err := specimen.Draw(specimen.Options{Format: mrz.TD3, Fields: holder, Portrait: decoded, Today: time.Now(), Font: font})
	require.NoError(b.t, err)
	var passport bytes.Buffer
	require.NoError(b.t, specimen.WriteJPEG(&passport, drawn.Image, 90))
	return drawings{dataURL(portrait), dataURL(selfie), dataURL(passport.Bytes())}
}

// showDrawings puts drawings in place of a test tenant's pictures, which are barcodes.
func (b *tab) showDrawings(d drawings) {
	b.t.Helper()
	evaluate[bool](b, fmt.Sprintf(`for (const e of document.querySelectorAll('img[src*="/pictures/"]')) {
		e.src = /pictures.portrait/.test(e.src) ? %q : /pictures.(face|selfie)/.test(e.src) ? %q : %q
	} true`, d.portrait, d.selfie, d.passport))
	b.awaitPictures()
}

// passportCamera is a camera that sees the picture at a URL lying on a table.
const passportCamera = `navigator.mediaDevices.getUserMedia = async () => {
	const passport = Object.assign(new Image(), { src: %q });
	await passport.decode();
	const c = Object.assign(document.createElement("canvas"), { width: 1200, height: 1600 }).getContext("2d");
	const width = 900, height = width * passport.height / passport.width;
	let frame = 0;
	setInterval(() => {
		c.fillStyle = "#6b5d50";
		c.fillRect(0, 0, 1200, 1600);
		c.drawImage(passport, 150 + (frame++ & 1), 800 - height / 2, width, height); // a still picture counts as a frozen camera
	}, 200);
	return c.canvas.captureStream();
}`

// phoneBesideConsole lays out two screenshots on 1720 by 800 pixels.
const phoneBesideConsole = `<div style="display: flex; justify-content: space-between; align-items: center">
	<img src=%q style="border: 12px solid #22262e; border-radius: 44px">
	<img src=%q style="outline: 1px solid #c8ccd4; outline-offset: -1px; border-radius: 10px">
</div>`
