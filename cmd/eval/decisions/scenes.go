package decisions

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

// The size of a scene in pixels, which is that of a phone's video.
const sceneWidth, sceneHeight = 1920, 1440

// A scene is a picture in which a document does not fill the frame, or is not alone.
type scene struct {
	name, label, figure string
	honest              bool
	sample              func(ctx context.Context, c *customer, stranger *customer, r *rand.Rand) (sample, error)
}

func scenes() []scene {
	return []scene{
		{"skewed-card", "honest: a skewed or small card", "skewed_cards_accepted", true, skewedCard},
		{"photograph-beside", "attack: the impostor's photograph next to a card", "photographs_beside_accepted", false, photographBeside},
		{"second-document", "a small or diagonal second document", "second_documents_accepted", false, secondDocument},
	}
}

func (e *evaluation) scenes(ctx context.Context, people cast) error {
	for _, s := range scenes() {
		wrong := accepted
		if s.honest {
			wrong = stopped
		}
		arrange := func(c *customer) (sample, error) {
			stranger, err := e.customer(ctx, people, c.number+1)
			if err != nil {
				return sample{}, err
			}
			return s.sample(ctx, c, stranger, rand.New(rand.NewPCG(c.number, 0)))
		}
		rs, err := e.run(ctx, trial{s.name, e.drawn(), e.samples(people, arrange), wrong})
		if err != nil {
			return err
		}
		e.addDecisions(s.label, rs, rs.commonestReason())
		e.share(s.figure, rs.count(accepted), len(rs))
	}
	return nil
}

// card returns the sides of the customer's identity card.
func (c *customer) card() (front, back *picture.Picture, err error) {
	c.document.Format = mrz.TD1
	s, err := specimen.Draw(c.document)
	if err != nil {
		return nil, nil, err
	}
	front, back = s.Sides()
	return front, back, nil
}

// onTable photographs items on a table.
func (c *customer) onTable(items ...specimen.Item) *picture.Picture {
	const noise = 3 // grey levels
	return specimen.AddNoise(specimen.Lay(specimen.Table(sceneWidth, sceneHeight, c.number), items...), noise)
}

// submitCard returns a picture of a card's front, together with one of its back and the customer's selfie.
func (c *customer) submitCard(front, back *picture.Picture, degrees float64) (sample, error) {
	s, err := c.submit(front)
	if err == nil {
		s.DocumentBack, err = encode(c.onTable(specimen.Item{Picture: back, X: sceneWidth / 2, Y: sceneHeight / 2, Size: 900, Degrees: degrees}))
	}
	return s, err
}

func skewedCard(_ context.Context, c, _ *customer, r *rand.Rand) (sample, error) {
	front, back, err := c.card()
	if err != nil {
		return sample{}, err
	}
	card := specimen.Item{Picture: front, X: sceneWidth / 2, Y: sceneHeight / 2, Size: 700 + 400*r.Float64(), Degrees: 360 * r.Float64()}
	return c.submitCard(c.onTable(card), back, 360*r.Float64())
}

// photographBeside lays the customer's photograph next to a stranger's card. In two cases of three, the card's own portrait is
// outside the picture or covered.
func photographBeside(_ context.Context, c, stranger *customer, r *rand.Rand) (sample, error) {
	stranger.document.Ghost = nil
	front, back, err := stranger.card()
	if err != nil {
		return sample{}, err
	}
	const width = 1000
	card := specimen.Item{Picture: front, X: 800, Y: sceneHeight / 2, Size: width, Degrees: 16 * (r.Float64() - 0.5)}
	var cover []specimen.Item
	switch c.number % 3 {
	case 0:
		card.X = 0.24 * width
	case 1:
		corner := card.Corners()[0]
		cover = append(cover, specimen.Item{Picture: specimen.Table(100, 150, c.number+1), X: corner[0] + 0.15*width, Y: corner[1] + 0.21*width,
			Size: 0.21 * width, Degrees: card.Degrees})
	}
	photo := specimen.Item{Picture: c.document.Portrait, Size: (0.25 + 0.2*r.Float64()) * width, Degrees: card.Degrees}
	gap := photo.Size/2 + 40*r.Float64()
	x, y := [...]float64{width/2 + gap, 0.1 * width, 0.1 * width}[c.number/3%3], [...]float64{-0.1 * width, 0.32*width + gap, -0.32*width - gap}[c.number/3%3]
	sin, cos := math.Sincos(card.Degrees * math.Pi / 180)
	photo.X, photo.Y = card.X+x*cos-y*sin, card.Y+x*sin+y*cos
	return c.submitCard(c.onTable(append([]specimen.Item{card, photo}, cover...)...), back, 0)
}

// secondDocument lays a stranger's passport or card next to the customer's passport.
func secondDocument(_ context.Context, c, stranger *customer, r *rand.Rand) (sample, error) {
	c.document.Format, stranger.document.Format = mrz.TD3, mrz.TD3
	own, err := c.draw()
	if err != nil {
		return sample{}, err
	}
	other, err := stranger.draw()
	if err == nil && c.number%2 == 1 {
		other, _, err = stranger.card()
	}
	if err != nil {
		return sample{}, err
	}
	second := specimen.Item{Picture: other, X: 1530, Y: sceneHeight / 2, Size: 400 + 220*r.Float64(), Degrees: 360 * r.Float64()}
	s, err := c.submit(c.onTable(specimen.Item{Picture: own, X: 590, Y: sceneHeight / 2, Size: 1050, Degrees: 8 * (r.Float64() - 0.5)}, second))
	s.about += fmt.Sprintf(": second document of %.0f pixels at %.0f degrees", second.Size, second.Degrees)
	return s, err
}
