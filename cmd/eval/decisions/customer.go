package decisions

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

const londonDir = "faces/london"

// A person is the path of a London picture without its ending, such as "_neutral.jpg".
type person string

// A cast is the people who take turns in a trial.
type cast []person

func (c cast) at(number uint64) person { return c[number%uint64(len(c))] }

func (p person) selfie() ([]byte, error) { return os.ReadFile(string(p) + "_smiling.jpg") }

func (p person) portrait(ctx context.Context) (*picture.Picture, error) {
	file, err := os.ReadFile(string(p) + "_neutral.jpg")
	if err != nil {
		return nil, err
	}
	return engine.Decode(ctx, file)
}

func (e *evaluation) london() (cast, error) {
	files, err := filepath.Glob(e.path(londonDir + "/*/*_neutral.jpg"))
	if err != nil {
		return nil, err
	}
	if len(files) < 2 {
		return nil, fmt.Errorf("%s has %d people: it needs at least two, each as GROUP/ID_neutral.jpg and ID_smiling.jpg", e.path(londonDir), len(files))
	}
	people := make(cast, len(files))
	for i, f := range files {
		people[i] = person(strings.TrimSuffix(f, "_neutral.jpg"))
	}
	return people, nil
}

// A customer is a person with a genuine document. Forgeries and attacks start from one.
type customer struct {
	person
	number   uint64 // of the case
	document specimen.Options
}

// customer returns the customer of a case. Twelve cases in a row have every
// combination of format, camera and ghost portrait.
func (e *evaluation) customer(ctx context.Context, people cast, number uint64) (*customer, error) {
	c := &customer{person: people.at(number), number: number}
	portrait, err := c.portrait(ctx)
	if err != nil {
		return nil, err
	}
	formats := [...]mrz.Format{mrz.TD3, mrz.TD1, mrz.TD2} // visas are not accepted by default
	c.document = specimen.Options{Format: formats[number%3], Seed: number, Portrait: portrait, Today: e.today, Font: e.font}
	if number/2%2 == 1 {
		c.document.Ghost = portrait
	}
	return c, nil
}

// draw returns the customer's genuine document.
func (c *customer) draw() (*picture.Picture, error) {
	s, err := specimen.Draw(c.document)
	if err != nil {
		return nil, err
	}
	return s.Image, nil
}

// capture returns a document as it is in even cases, and photographed in odd ones.
func (c *customer) capture(document *picture.Picture) (*picture.Picture, error) {
	if c.number%2 == 0 {
		return document, nil
	}
	return specimen.Photograph(document, c.number)
}

// submit returns a picture of a document together with the customer's selfie.
func (c *customer) submit(document *picture.Picture) (sample, error) {
	file, err := encode(document)
	if err != nil {
		return sample{}, err
	}
	selfie, err := c.selfie()
	about := fmt.Sprintf("%s of person %s", c.document.Format, filepath.Base(string(c.person)))
	return sample{Evidence: measurement.Evidence{Document: file, Selfie: selfie}, about: about}, err
}

// present submits a document flat or photographed, as capture decides.
func (c *customer) present(document *picture.Picture) (sample, error) {
	captured, err := c.capture(document)
	if err != nil {
		return sample{}, err
	}
	return c.submit(captured)
}

// untouched submits the genuine document, flat or photographed.
func (c *customer) untouched() (sample, error) {
	document, err := c.draw()
	if err != nil {
		return sample{}, err
	}
	return c.present(document)
}

// photographed submits a photograph of the genuine document.
func (c *customer) photographed() (sample, error) {
	document, err := c.draw()
	if err != nil {
		return sample{}, err
	}
	if document, err = specimen.Photograph(document, c.number); err != nil {
		return sample{}, err
	}
	return c.submit(document)
}

func encode(p *picture.Picture) ([]byte, error) {
	var file bytes.Buffer
	err := specimen.WriteJPEG(&file, p, specimen.PhoneQuality)
	return file.Bytes(), err
}

// samples returns a trial's source of samples, each made from the customer of its case.
func (e *evaluation) samples(people cast, from func(*customer) (sample, error)) func(context.Context, uint64) (sample, error) {
	return func(ctx context.Context, number uint64) (sample, error) {
		c, err := e.customer(ctx, people, number)
		if err != nil {
			return sample{}, err
		}
		return from(c)
	}
}
