package service

import (
	"context"
	"errors"
	"fmt"
	"os"

	"gatehouse/appliance/kyc/capture/liveness"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/specimen/head"
)

func journeyFigures() (all []figure.Figure) {
	for _, kind := range []string{"passport", "licence", "two_sides"} {
		all = append(all, figure.Info("journey_"+kind+"_cpu_ms", "ms", 0), figure.Goal("journey_"+kind+"_over_call", "ratio", 2, "<=", 1.4))
	}
	return append(all, figure.Info("journey_challenge_cpu_ms", "ms", 0))
}

// journeys compares all requests of the capture page with one API call that has the same pictures.
func (s *speedRun) journeys(ctx context.Context, n *rig.Node) error {
	if s.lacksCamera() {
		return nil
	}
	passport, err1 := os.ReadFile(s.cameraPath(rig.CameraPassports()[1].File))
	licence, err2 := os.ReadFile(s.cameraPath(rig.CameraCards()[0].File))
	card, err3 := rig.DrawDocument(ctx, s.one, mrz.TD1)
	if err := errors.Join(err1, err2, err3); err != nil {
		return err
	}
	front, back := card.Sides()
	t := figure.Table{Title: "A journey through the capture page", Head: []string{"document", "journey, CPU ms", "one API call, CPU ms", "ratio"}}
	rounds := s.IfQuick(1, 3)
	for _, d := range []struct {
		row, figure string
		front, back []byte
	}{
		{"a real passport", "journey_passport", passport, nil},
		{"a real licence", "journey_licence", licence, nil},
		{"a drawn card with two sides", "journey_two_sides", onTable(front, 1, 1), onTable(back, 1, 1)},
	} {
		var journeys, calls []float64
		for range rounds {
			call, err1 := s.call(ctx, n, d.front, d.back)
			journey, err2 := n.Cost(func() error { return s.journey(ctx, n, d.front, d.back, nil) })
			if err := errors.Join(err1, err2); err != nil {
				return fmt.Errorf("%s: %w", d.row, err)
			}
			journeys, calls = append(journeys, journey), append(calls, call)
		}
		journey, call := figure.Median(journeys), figure.Median(calls)
		t.Add(d.row, whole(journey), whole(call), fmt.Sprintf("%.2f", journey/call))
		s.Measure(d.figure+"_cpu_ms", journey)
		s.Measure(d.figure+"_over_call", journey/call)
	}
	challenge, err := s.challengeCost(ctx, n)
	if err != nil {
		return err
	}
	s.Measure("journey_challenge_cpu_ms", challenge)
	t.Note = fmt.Sprintf("Medians of %d, from the link to the decision, with previews and checks on arrival. A simulated customer's try at the "+
		"challenge adds %.0f ms.", rounds, challenge)
	s.Table(t)
	return nil
}

// journey makes the page's requests for one customer. back and challenge may be nil.
func (s *speedRun) journey(ctx context.Context, n *rig.Node, front, back []byte, challenge func(*rig.Phone) error) error {
	p, err := rig.OpenLink(ctx, n, n.Branch)
	if err != nil {
		return err
	}
	defer p.Close()
	if err := sendPictures(ctx, p, map[string][]byte{"document_front": front, "document_back": back, "selfie": s.face}); err != nil {
		return err
	}
	if challenge != nil {
		if err := challenge(p); err != nil {
			return err
		}
	}
	if err := p.Post(ctx, "/submit", jsonType, nil, nil); err != nil {
		return err
	}
	return awaitResult(ctx, n, p.Session)
}

// challengeCost returns the CPU milliseconds of a try at the challenge. A failed try ends early, so only the last one counts.
func (s *speedRun) challengeCost(ctx context.Context, n *rig.Node) (cost float64, err error) {
	portrait, err := rig.Sample(ctx, "biden.jpg")
	if err != nil {
		return 0, err
	}
	h, err := head.New(ctx, s.one.Faces, portrait, 1)
	if err != nil {
		return 0, err
	}
	customer := head.NewCustomer(h, head.Lightings()[0], 1)
	err = s.journey(ctx, n, s.passport, nil, func(p *rig.Phone) (err error) {
		for err == nil && p.Challenge.State != liveness.Finished {
			cost, err = n.Cost(func() error { return p.TryChallenge(ctx, customer) })
		}
		return err
	})
	return cost, err
}
