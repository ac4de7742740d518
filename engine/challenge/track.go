package challenge

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"gatehouse/engine/face"
	"gatehouse/engine/picture"
)

// sighting is a frame that shows a face.
type sighting struct {
	index   int // among the step's frames
	picture *picture.Picture
	face    face.Face
	pose    Pose
}

// tracker finds the face in the frames of a step.
type tracker struct {
	faces    *face.Analyser
	pictures []*picture.Picture
	timesMS  []int64
	rechecks int
}

// maxRechecks bounds the extra searches of a step.
const maxRechecks = 3

// track searches count evenly spread frames, including the first and the last, and follows the face through the frames
// between two finds.
func (t *tracker) track(ctx context.Context, count int) ([]sighting, error) {
	var seen []sighting
	var before *sighting
	for n := range count {
		after, err := t.search(ctx, n*(len(t.pictures)-1)/(count-1))
		if err != nil {
			return nil, err
		}
		if before != nil && after != nil {
			for i := before.index + 1; i < after.index; i++ {
				s, err := t.follow(ctx, i, before, after)
				if err != nil {
					return nil, err
				}
				if s != nil {
					seen = append(seen, *s)
				}
			}
		}
		if before = after; after != nil {
			seen = append(seen, *after)
		}
	}
	return seen, nil
}

// search runs the detector on frame i. It returns nil if there is no usable face.
func (t *tracker) search(ctx context.Context, i int) (*sighting, error) {
	f, second, err := t.faces.DetectInFrame(ctx, t.pictures[i])
	if errors.Is(err, face.ErrNoFace) {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("searching frame %d: %w", i+1, err)
	}
	return t.sight(i, f, second), nil
}

// follow locates the face in frame i from its neighbours. A jolt of the device can make the landmarks slip off the
// face, so a pose that does not lie between theirs is checked with the detector.
func (t *tracker) follow(ctx context.Context, i int, before, after *sighting) (*sighting, error) {
	share := float64(i-before.index) / float64(after.index-before.index)
	f, err := t.faces.FollowInFrame(ctx, t.pictures[i], &before.face, &after.face, share)
	if err != nil {
		return nil, fmt.Errorf("following the face in frame %d: %w", i+1, err)
	}
	s := t.sight(i, f, 0)
	if s != nil && s.pose.isBetween(before.pose, after.pose) || t.rechecks == maxRechecks {
		return s, nil
	}
	t.rechecks++
	return t.search(ctx, i)
}

func (t *tracker) sight(i int, f face.Face, second float64) *sighting {
	pose, ok := estimatePose(&f)
	if !ok {
		return nil
	}
	pose.AtMS, pose.Second = t.timesMS[i], round(second)
	return &sighting{i, t.pictures[i], f, pose}
}

// isBetween reports whether p lies between two poses, give or take twice the landmarks' jitter.
func (p Pose) isBetween(a, b Pose) bool {
	const angle, size = 5, 0.08
	within := func(slack, v float64, ends ...float64) bool {
		return slices.Min(ends)-slack <= v && v <= slices.Max(ends)+slack
	}
	return within(angle, p.Yaw, a.Yaw, b.Yaw) && within(angle, p.Pitch, a.Pitch, b.Pitch) &&
		within(size*a.Width, p.Width, a.Width, b.Width) && within(size*a.Height, p.Height, a.Height, b.Height)
}
