package diagnostics

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/cmd/gatehouse/internal/local"
	"gatehouse/cmd/internal/assets"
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
		return readPeople(ctx, c, l.pictures)
	}
	fmt.Fprintln(c.Err, "drawing the specimen")
	c.Device = "cpu"
	e, err := c.OpenEngine(ctx)
	if err != nil {
		return nil, err
	}
	p, err := drawSpecimenPerson(ctx, e)
	return []testPerson{p}, errors.Join(err, e.Close())
}

// pairFile matches the name of a person's picture, and captures the person and the kind of picture.
var pairFile = regexp.MustCompile(`(?is)^(.*)-(document|selfie)\.`)

// readPeople reads each person's NAME-document.* and NAME-selfie.* from dir, and warns of the files that it leaves out.
func readPeople(ctx context.Context, c *cli.Call, dir string) (all []testPerson, err error) {
	const naming = "save each person's pictures as NAME-document.jpg and NAME-selfie.jpg"
	if info, err := os.Stat(dir); err == nil && !info.IsDir() {
		return nil, cli.Refusef(dir, "this is not a directory; %s in one", naming)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, cli.Refusef(dir, "cannot read the directory: %w", cli.UnwrapPathError(err))
	}
	var documents, unused []string
	selfies, paired := map[string][]string{}, map[string]bool{}
	for _, e := range entries {
		switch m := pairFile.FindStringSubmatch(e.Name()); {
		case strings.HasPrefix(e.Name(), "."): // such as the ._ files of macOS
		case m == nil:
			unused = append(unused, e.Name())
		case strings.EqualFold(m[2], "document"):
			documents, paired[m[1]] = append(documents, e.Name()), true
		default:
			selfies[m[1]] = append(selfies[m[1]], e.Name())
		}
	}
	if len(documents) == 0 {
		return nil, cli.Refusef(dir, "the directory has no pictures of documents; %s", naming)
	}
	for name, files := range selfies {
		if !paired[name] {
			unused = append(unused, files...)
		}
	}
	if len(unused) > 0 {
		slices.Sort(unused)
		names := strings.Join(unused[:min(len(unused), 5)], ", ")
		if len(unused) > 5 {
			names += fmt.Sprintf(" and %d more", len(unused)-5)
		}
		c.Warn(fmt.Sprintf("%s: not used: %s; %s", dir, names, naming))
	}
	size := 0
	for _, d := range documents {
		name := pairFile.FindStringSubmatch(d)[1]
		if len(selfies[name]) != 1 {
			return nil, cli.Refusef(dir, "%s needs one selfie beside it, %s-selfie.jpg", d, name)
		}
		p := testPerson{name: filepath.Join(dir, name+"-*")}
		if p.document, err = cli.ReadFile(ctx, filepath.Join(dir, d)); err != nil {
			return nil, err
		}
		if p.selfie, err = cli.ReadFile(ctx, filepath.Join(dir, selfies[name][0])); err != nil {
			return nil, err
		}
		if size += len(p.document) + len(p.selfie); size > maxPictures {
			return nil, cli.Refusef(dir, "the pictures total more than %d MB; use fewer pictures", maxPictures>>20)
		}
		all = append(all, p)
	}
	return all, nil
}

// drawSpecimenPerson returns the built-in test person: a photographed specimen and a selfie.
func drawSpecimenPerson(ctx context.Context, e *engine.Engine) (p testPerson, err error) {
	p.name = "the built-in specimen"
	var bytes [2][]byte
	for i, a := range []assets.Asset{assets.Portrait, assets.Selfie} {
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
	font, err := assets.OCRB.Open()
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
