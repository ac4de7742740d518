package diagnostics

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gatehouse"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/cmd/gatehouse/internal/local"
	"gatehouse/engine"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/specimen"
)

// testPerson holds the pictures of one test person.
type testPerson struct {
	name             string // for messages
	document, selfie []byte
}

const (
	// The size of a phone picture: 12 megapixels.
	longSide, shortSide = 4000, 3000
	// maxPictures limits the picture bytes held in memory, enough for 200 people's phone pictures.
	maxPictures = 1 << 30
)

func (l *loadTest) loadPeople(ctx context.Context, c *cli.Call) ([]testPerson, error) {
	if l.pictures != "" {
		return readPeople(ctx, l.pictures)
	}
	fmt.Fprintln(c.Err, "drawing the specimen")
	c.Device = "cpu"
	e, err := c.OpenEngine()
	if err != nil {
		return nil, err
	}
	p, err := drawSpecimenPerson(ctx, e)
	return []testPerson{p}, errors.Join(err, e.Close())
}

// readPeople reads each person's NAME-document.* and NAME-selfie.* from dir.
func readPeople(ctx context.Context, dir string) (all []testPerson, err error) {
	refuse := func(format string, a ...any) ([]testPerson, error) {
		return nil, &cli.InputError{File: dir, Err: fmt.Errorf(format, a...)}
	}
	documents, err := filepath.Glob(filepath.Join(globQuote(dir), "*-document.*"))
	if err != nil {
		return refuse("cannot read the directory: %w", err)
	}
	if len(documents) == 0 {
		return refuse("the directory has no pictures; save each person's pictures as NAME-document.jpg and NAME-selfie.jpg")
	}
	slices.Sort(documents)
	size := 0
	for _, d := range documents {
		name := d[:strings.LastIndex(d, "-document.")]
		selfies, err := filepath.Glob(globQuote(name) + "-selfie.*")
		if err != nil || len(selfies) != 1 {
			return refuse("%s needs one selfie beside it, %s-selfie.jpg", filepath.Base(d), filepath.Base(name))
		}
		p := testPerson{name: name + "-*"}
		if p.document, err = cli.ReadFile(ctx, d); err != nil {
			return nil, err
		}
		if p.selfie, err = cli.ReadFile(ctx, selfies[0]); err != nil {
			return nil, err
		}
		if size += len(p.document) + len(p.selfie); size > maxPictures {
			return refuse("the pictures total more than %d MB; use fewer pictures", maxPictures>>20)
		}
		all = append(all, p)
	}
	return all, nil
}

// globQuote escapes the glob metacharacters in path.
func globQuote(path string) string {
	return strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`).Replace(path)
}

// drawSpecimenPerson returns the built-in test person: a photographed specimen and a selfie.
func drawSpecimenPerson(ctx context.Context, e *engine.Engine) (p testPerson, err error) {
	p.name = "the built-in specimen"
	var bytes [2][]byte
	for i, a := range []gatehouse.Asset{gatehouse.Portrait, gatehouse.Selfie} {
		if bytes[i], err = a.Open(); err != nil {
			return p, err
		}
	}
	holder, err := engine.Decode(ctx, bytes[0])
	if err != nil {
		return p, err
	}
	selfie, err := engine.Decode(ctx, bytes[1])
	if err != nil {
		return p, err
	}
	head, err := local.CropPortrait(ctx, e, holder, "the portrait")
	if err != nil {
		return p, err
	}
	font, err := gatehouse.OCRB.Open()
	if err != nil {
		return p, err
	}
	const seed = 7
	d, err := specimen.Draw(specimen.Options{Format: mrz.TD3, Seed: seed, Portrait: head, Today: time.Now(), Font: font})
	if err != nil {
		return p, err
	}
	page, err := specimen.Photograph(d.Image, seed)
	if err != nil {
		return p, err
	}
	if p.document, err = specimen.PhoneJPEG(page, longSide, shortSide); err != nil {
		return p, err
	}
	p.selfie, err = specimen.PhoneJPEG(selfie, shortSide, longSide)
	return p, err
}
