package connector

import (
	"bytes"
	"context"
	"image/jpeg"
	"slices"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/picture"
	"gatehouse/store/state"
)

// The pictures that a connector can receive besides the slots state.SlotSelfie, state.SlotFront and state.SlotBack.
const (
	Portrait        = "portrait"
	ChallengeFrames = "challenge_frames"
)

// Pictures returns the names of all pictures that a connector can receive.
func Pictures() []string {
	return []string{state.SlotSelfie, ChallengeFrames, Portrait, state.SlotFront, state.SlotBack}
}

// Sendable returns all that Definition.Send may name.
func Sendable() []string { return append(Fields(), Pictures()...) }

func (d Definition) pictures() []string {
	return slices.DeleteFunc(Pictures(), func(name string) bool { return !slices.Contains(d.Send, name) })
}

// ReceivesPictures reports whether the connector has opted in to any picture.
func (d Definition) ReceivesPictures() bool { return len(d.pictures()) > 0 }

// Scope returns the parts of a session that the connector is about. One without pictures is about the document's fields.
func (d Definition) Scope() (s ruleset.ConnectorScope) {
	for _, name := range d.pictures() {
		ofSelfie := name == state.SlotSelfie || name == ChallengeFrames
		s.Selfie, s.Document = s.Selfie || ofSelfie, s.Document || !ofSelfie
	}
	return s
}

// PictureSource calls add with each of a session's pictures of this name. It may have none, or several.
type PictureSource func(ctx context.Context, name string, add func(*picture.Picture) error) error

// sentPicture is a picture in a request. A service gets only pixels, in one format, and never the uploaded file.
type sentPicture struct {
	Name string `json:"name"`
	JPEG []byte `json:"jpeg"`
}

const (
	// maxSide and jpegQuality keep what liveness and document checks look at, in about a megabyte.
	maxSide, jpegQuality = 2400, 95
	// maxWithPictures is the number of a tenant's sessions whose pictures a node holds while it waits for answers.
	maxWithPictures = 16
)

// encodePictures returns the pictures that any of the connectors receives.
func encodePictures(ctx context.Context, all []Definition, from PictureSource) (encoded []sentPicture, err error) {
	for _, name := range Pictures() {
		if !slices.ContainsFunc(all, func(d Definition) bool { return slices.Contains(d.Send, name) }) {
			continue
		}
		err := from(ctx, name, func(p *picture.Picture) error {
			var file bytes.Buffer
			err := jpeg.Encode(&file, p.FitWithin(maxSide).Image(), &jpeg.Options{Quality: jpegQuality})
			encoded = append(encoded, sentPicture{name, file.Bytes()})
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return encoded, nil
}

// blankPicture stands in for every picture in a test, which must show nobody.
func blankPicture(_ context.Context, _ string, add func(*picture.Picture) error) error {
	return add(picture.New(480, 640))
}

// admit waits until the node may hold the pictures of one more of a tenant's sessions. Thus a slow service costs little memory,
// and delays no other tenant.
func (s *Service) admit(ctx context.Context, tenant string) (leave func(), err error) {
	stored, _ := s.withPictures.LoadOrStore(tenant, make(chan struct{}, maxWithPictures))
	places := stored.(chan struct{})
	select {
	case places <- struct{}{}:
		return func() { <-places }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
