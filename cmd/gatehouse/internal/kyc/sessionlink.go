package kyc

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"image"
	"image/color"
	"os"
	"strings"
	"time"

	"github.com/boombuler/barcode/qr"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/kyc/capture"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func sessionLinkCommand() cli.Command {
	return cli.Command{
		Name: "session link", Args: "SESSION", Online: true, Summary: "issue a link for the customer's own phone",
		Manual: `
Prints a link with which the customer consents and takes the pictures of an open
session. In a terminal, it also shows the link as a QR code. The earlier link stops
working, also in a browser that has opened it. The consent and the pictures are kept.

The link works in one browser. Whoever has it can add the session's pictures, so give
it only to the customer. To get a link with a new session, use 'session create --capture'.

Example:
  gatehouse session link ses_06c2t0e6o1qk5f3b2a1s9d8f7g --expires-in 2h`,
		Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
			var l linkFlags
			l.define(fs)
			key := cli.DefineIdempotencyKey(fs)
			return func(ctx context.Context, c *cli.Call, args []string) error {
				request, err := l.buildRequest()
				if err := cmp.Or(cli.CheckArgs(args, "SESSION"), err); err != nil {
					return err
				}
				return cli.CallAndPrint(c, func(n *client.Client) (*api.CaptureLink, error) {
					return n.IssueCaptureLink(ctx, *key, args[0], *request)
				}, func(link *api.CaptureLink) string { return l.describe(c, link) })
			}
		},
	}
}

func sessionConsentCommand() cli.Command {
	return cli.Command{
		Name: "session consent", Args: "SESSION --consent-text VERSION --consent-channel CHANNEL", Online: true,
		Summary: "record a consent that staff have obtained",
		Manual: `
A session with a capture link accepts no pictures until the customer has consented. If
staff take over before that, record the consent here, then use 'session put' and
'session submit'. A consent that the session already has is kept.

Example:
  gatehouse session consent ses_06c2t0e6o1qk5f3b2a1s9d8f7g --consent-text 2026-03 --consent-channel branch`,
		Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
			var f consentFlags
			f.define(fs)
			key := cli.DefineIdempotencyKey(fs)
			return func(ctx context.Context, c *cli.Call, args []string) error {
				consent, err := f.build(time.Now())
				if err := cmp.Or(cli.CheckArgs(args, "SESSION"), err); err != nil {
					return err
				}
				return cli.CallAndPrint(c, func(n *client.Client) (*api.Session, error) {
					return n.RecordConsent(ctx, *key, args[0], consent)
				}, describeSession)
			}
		},
	}
}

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
	r := &api.CaptureRequest{}
	if l.returnURL != "" {
		r.ReturnUrl = &l.returnURL
	}
	if l.language != "" {
		r.Language = &l.language
	}
	if l.life == 0 {
		return r, nil
	}
	if l.life < capture.MinLife || l.life > capture.MaxLife {
		return nil, fmt.Errorf("%w: --expires-in must be 1m to 24h, not %s", cli.ErrUsage, l.life)
	}
	r.ExpiresIn = new(int(l.life.Seconds()))
	return r, nil
}

func (l *linkFlags) describe(c *cli.Call, link *api.CaptureLink) string {
	text := fmt.Sprintf("Link for the customer, valid until %s:\n  %s\n", cli.FormatTime(link.ExpiresAt), cli.OneLine(link.Url))
	if out, ok := c.Out.W.(*os.File); l.qr || ok && isTerminal(out) {
		if code, err := qr.Encode(link.Url, qr.L, qr.Auto); err == nil { // it fails only for a URL of thousands of bytes
			text += "\n" + drawQRCode(code)
		}
	}
	return text
}

func isTerminal(f *os.File) bool {
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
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
	case p.StartedAt == nil:
		return "has not used the link, which is valid until " + cli.FormatTime(p.LinkExpiresAt)
	}
	return fmt.Sprintf("started %s; next step: %s", cli.FormatTime(*p.StartedAt), p.Step)
}
