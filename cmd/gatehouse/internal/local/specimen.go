package local

import (
	"bytes"
	"cmp"
	"context"
	"flag"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/cmd/internal/assets"
	"gatehouse/engine"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

func SpecimenCommand() cli.Command {
	var o specimenOptions
	return cli.Command{
		Name: "specimen", Args: "--portrait FILE --out FILE [--chip DIR]", Summary: "generate a synthetic document of the fictional state UTO",
		Manual: `
Draws an identity document of Utopia (UTO) for tests and demonstrations. The document
has an invented holder, printed text and an MRZ in OCR-B. Its photo is the largest face
in the --portrait picture. On the same day, the same seed draws the same document.
--camera simulates a photograph of it: perspective, blur, noise, glare, shadow, JPEG
compression.

The file extension of --out selects the format: .png, .jpg or .jpeg.

--type draws the front of a document without an MRZ instead: eu-licence, us-licence,
plain-licence, bilingual-card, spanish-card, polish-card, cyrillic-card or table-card.
The types ktp, nin-slip and aadhaar look Utopian too, but have the captions of those
documents, and are read as them.

--chip also writes the files of a matching chip, signed under the test CSCA, which counts
only where specimens are accepted. --chip-nonce writes the chip's response to a challenge
into AA.bin; without --portrait and --out, it does so for a chip that was written earlier.`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.portrait, "portrait", "", "`FILE` with a picture of a face")
			fs.StringVar(&o.out, "out", "", "write the document to this `FILE`")
			fs.StringVar(&o.format, "format", "td3", "draw this MRZ `FORMAT`: td1, td2, td3, mrva or mrvb")
			fs.StringVar(&o.card, "type", "", "draw this `CARD` without an MRZ, such as eu-licence")
			fs.Uint64Var(&o.seed, "seed", 1, "seed `N`, which determines the holder and the camera artefacts")
			fs.BoolVar(&o.camera, "camera", false, "simulate a photograph of the document")
			fs.StringVar(&o.chip.dir, "chip", "", "write the files of a matching chip to this `DIR`")
			o.chip.defineNonce(fs, "let the chip answer this challenge of 16 `HEX` digits")
		},
		OwnArgs: true, Run: o.run,
	}
}

type specimenOptions struct {
	portrait, out, format string
	card                  string
	seed                  uint64
	camera                bool
	chip                  chipFlags
}

type specimenResult struct {
	File   string     `json:"file"`
	Format mrz.Format `json:"format"`
	Lines  []string   `json:"lines"`
	Fields mrz.Fields `json:"fields"`
	Chip   string     `json:"chip,omitempty"` // the directory
}

func (s *specimenOptions) run(ctx context.Context, c *cli.Call, args []string) error {
	formats := map[string]mrz.Format{"td1": mrz.TD1, "td2": mrz.TD2, "td3": mrz.TD3, "mrva": mrz.MRVA, "mrvb": mrz.MRVB}
	format, ok := formats[strings.ToLower(s.format)]
	ext := strings.ToLower(filepath.Ext(s.out))
	switch {
	case s.chip.nonce != nil && s.chip.dir == "":
		return cli.Usagef("--chip-nonce requires --chip DIR")
	case s.chip.nonce != nil && s.portrait == "" && s.out == "" && len(args) == 0:
		return s.answerNonce(c)
	case s.chip.dir != "" && (format == mrz.MRVA || format == mrz.MRVB):
		return cli.Usagef("a visa has no chip")
	case s.card != "" && !slices.Contains(specimen.Cards(), specimen.Card(s.card)):
		return cli.Usagef("unknown type %q; choose one of %s", s.card, specimen.Cards())
	case s.card != "" && (s.chip.dir != "" || format != mrz.TD3):
		return cli.Usagef("a card of --type has no MRZ and no chip; leave out --format and --chip")
	case s.portrait == "" || s.out == "" || len(args) > 0:
		return cli.Usagef("requires --portrait FILE and --out FILE")
	case !ok:
		return cli.Usagef("unknown format %q", s.format)
	case ext != ".png" && ext != ".jpg" && ext != ".jpeg":
		return cli.Usagef("--out must end in .png, .jpg or .jpeg")
	}
	e, err := c.OpenEngine(ctx)
	if err != nil {
		return err
	}
	defer e.Close()
	p, err := cli.OpenDecodedPicture(ctx, e, s.portrait)
	if err != nil {
		return err
	}
	font, err := assets.OCRB.Open()
	if err != nil {
		return err
	}
	head, err := CropPortrait(ctx, e, p, s.portrait)
	if err != nil {
		return err
	}
	d, err := s.draw(specimen.Options{Format: format, Seed: s.seed, Portrait: head, Today: time.Now(), Font: font})
	if err != nil {
		return err
	}
	page := d.Image
	if s.camera {
		if page, err = specimen.Photograph(page, s.seed); err != nil {
			return err
		}
	}
	var b bytes.Buffer
	if ext == ".png" {
		err = specimen.WritePNG(&b, page)
	} else {
		const quality = 92 // high enough to preserve the simulated camera's JPEG artefacts
		err = specimen.WriteJPEG(&b, page, quality)
	}
	if err != nil {
		return err
	}
	if err := cli.WriteFileAtomic(s.out, b.Bytes()); err != nil {
		return err
	}
	if s.chip.dir != "" {
		if err := s.chip.write(d.Lines, head); err != nil {
			return err
		}
	}
	var w cli.Text
	w.Printf("%s: %s of %s, %d×%d pixels\n", s.out, cmp.Or(s.card, string(d.Format)),
		strings.TrimSpace(d.Fields.GivenNames+" "+d.Fields.Surname), page.Width, page.Height)
	for _, line := range d.Lines {
		w.Printf("  %s\n", line)
	}
	if s.chip.dir != "" {
		w.Printf("%s: its chip, signed under the test CSCA\n", s.chip.dir)
	}
	c.Showf(specimenResult{s.out, d.Format, d.Lines, d.Fields, s.chip.dir}, "%s", w.String())
	return nil
}

func (s *specimenOptions) draw(o specimen.Options) (*specimen.Specimen, error) {
	if s.card != "" {
		return specimen.DrawCard(specimen.Card(s.card), o)
	}
	return specimen.Draw(o)
}

// answerNonce lets a chip that was written earlier answer the nonce.
func (s *specimenOptions) answerNonce(c *cli.Call) error {
	file, err := s.chip.answer()
	if err == nil {
		c.Showf(map[string]string{"chip": s.chip.dir, "response": file}, "%s: the chip's response to %x\n", file, s.chip.nonce)
	}
	return err
}

// CropPortrait crops head and shoulders at 35:45, with the face box about half the height (Doc 9303-3:
// 70–80 % from chin to crown, which is 1.4 detector boxes).
func CropPortrait(ctx context.Context, e *engine.Engine, p *picture.Picture, file string) (*picture.Picture, error) {
	found, err := e.Faces.Detect(ctx, p)
	if err != nil {
		return nil, err
	}
	if len(found) == 0 {
		return nil, cli.Refusef(file, "%w; use a portrait", face.ErrNoFace)
	}
	const faceShare, width, height = 0.55, 700, 900
	k := p.Reduction()
	b := found[0].Box
	h := b.H / k / faceShare
	w := h * width / height
	x, y := (b.X+b.W/2)/k-w/2, (b.Y+b.H/2)/k-h*0.48
	return p.Extract(width, height, picture.Crop(x, y, w, h, width, height), picture.Replicate), nil
}
