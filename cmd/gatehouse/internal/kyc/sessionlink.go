package kyc

import (
	"flag"
	"fmt"
	"image"
	"image/color"
	"strings"
	"time"

	"github.com/boombuler/barcode/qr"

	"gatehouse/appliance/api"
	"gatehouse/appliance/kyc/capture"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// linkFlags holds the flags that describe a capture link.
type linkFlags struct {
	life                time.Duration
	qr                  bool
	returnURL, language string
}

func (l *linkFlags) define(fs *flag.FlagSet) {
	fs.DurationVar(&l.life, "expires-in", 0, "the customer must start within this `DURATION`, from 1m to 24h (default 15m)")
	fs.StringVar(&l.returnURL, "return-url", "", "lead the customer to this `URL` at the end; the setting capture.return_urls must allow it")
	fs.StringVar(&l.language, "page-language", "", "show the page in the language with this `CODE`, such as de")
	fs.BoolVar(&l.qr, "qr", false, "show the link's QR code even if the output is not a terminal")
}

func (l *linkFlags) buildRequest() (*api.CaptureRequest, error) {
	r := &api.CaptureRequest{ReturnUrl: cli.NonZero(l.returnURL), Language: cli.NonZero(l.language)}
	if l.life == 0 {
		return r, nil
	}
	if l.life < capture.MinLife || l.life > capture.MaxLife {
		return nil, cli.Usagef("--expires-in must be 1m to 24h, not %s", l.life)
	}
	r.ExpiresIn = new(int(l.life.Seconds()))
	return r, nil
}

func (l *linkFlags) describe(c *cli.Call, link *api.CaptureLink) string {
	text := fmt.Sprintf("Link for the customer, valid until %s:\n  %s\n", cli.FormatTime(link.ExpiresAt), cli.OneLine(link.Url))
	if l.qr || c.Out.IsTerminal() {
		if code, err := qr.Encode(link.Url, qr.L, qr.Auto); err == nil { // it fails only for a URL of thousands of bytes
			text += "\n" + drawQRCode(code)
		}
	}
	return text
}

// drawQRCode draws two rows of modules per line. It sets black on white, because many readers fail on the inverted code
// that a dark terminal would show.
func drawQRCode(code image.Image) string {
	const quietZone = 4
	dark := func(x, y int) int {
		if image.Pt(x, y).In(code.Bounds()) && code.At(x, y) == color.Black {
			return 1
		}
		return 0
	}
	var b strings.Builder
	area := code.Bounds().Inset(-quietZone)
	for y := area.Min.Y; y < area.Max.Y; y += 2 {
		b.WriteString("\x1b[30;107m")
		for x := area.Min.X; x < area.Max.X; x++ {
			b.WriteString([]string{" ", "▀", "▄", "█"}[dark(x, y)+2*dark(x, y+1)])
		}
		b.WriteString("\x1b[0m\n")
	}
	return b.String()
}

// describeCapture says how far the customer of an open session has come.
func describeCapture(p *api.CaptureProgress) string {
	switch {
	case p.StaffAskedAt != nil:
		return "ASKS FOR STAFF since " + cli.FormatTime(*p.StaffAskedAt)
	case p.DeclinedAt != nil:
		return "HAS DECLINED to consent at " + cli.FormatTime(*p.DeclinedAt)
	case p.StartedAt == nil:
		return "has not used the link, which is valid until " + cli.FormatTime(p.LinkExpiresAt)
	}
	return fmt.Sprintf("started %s; next step: %s", cli.FormatTime(*p.StartedAt), p.Step)
}
