package challenge

import (
	"context"
	"errors"
	"fmt"

	"gatehouse/engine/face"
	"gatehouse/engine/picture"
)

// sighting is a frame that shows a face.
type sighting struct {
	index   int // among the step's frames
	picture *picture.Picture
	face    face.Face
	pose    pose
	// hasCompany is true if the frame was searched, and shows another face that is no bystander's.
	hasCompany bool
}

// track follows the face through the frames with the mesh. The detector, which costs more and also sees other people, searches
// the first, the middle and the last frame, and those in which the mesh has lost the face. Nothing moves while the colours are shown,
// so every third frame is enough then.
func track(ctx context.Context, faces *face.Analyser, k Kind, pictures []*picture.Picture, timesMS []int64) (seen []sighting, err error) {
	for i, p := range pictures {
		s := sighting{index: i, picture: p}
		if len(seen) == 0 {
			s.face, s.hasCompany, err = faces.DetectInFrame(ctx, p)
		} else if i == len(pictures)/2 || i == len(pictures)-1 {
			s.face, s.hasCompany, err = faces.DetectAgainInFrame(ctx, p, &seen[0].face)
		} else if k == Colours && i%3 != 0 {
			continue
		} else if s.face, err = faces.FollowInFrame(ctx, p, &seen[len(seen)-1].face); errors.Is(err, face.ErrNoFace) {
			s.face, s.hasCompany, err = faces.DetectAgainInFrame(ctx, p, &seen[0].face)
		}
		if errors.Is(err, face.ErrNoFace) || err == nil && !isUsable(&s.face) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("searching frame %d: %w", i+1, err)
		}
		s.pose = pose{atMS: timesMS[i], size: s.face.Mesh().Size()}
		s.pose.yaw, s.pose.pitch, _ = s.face.Mesh().Angles()
		seen = append(seen, s)
	}
	return seen, nil
}

// isUsable reports whether the eyes and the mouth are far enough apart for face coordinates.
func isUsable(f *face.Face) bool {
	_, across, down := faceAxes(f)
	return f.EyeDistance() >= face.MinEyeDistance && (across[0]*down[1]-across[1]*down[0])/f.EyeDistance() >= face.MinEyeDistance
}
