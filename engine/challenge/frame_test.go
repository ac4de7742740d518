package challenge

import (
	"bytes"
	"errors"
	"image"
	"image/jpeg"
	"image/png"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func blankJPEG(t testing.TB, width, height int) []byte {
	var b bytes.Buffer
	if err := jpeg.Encode(&b, image.NewGray(image.Rect(0, 0, width, height)), nil); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestUnusableFramesAreNamed(t *testing.T) {
	good := blankJPEG(t, 320, 240)
	withThird := func(data []byte) []Frame {
		frames := slices.Repeat([]Frame{{JPEG: good}}, MinFrames)
		frames[2].JPEG = data
		return frames
	}
	var other bytes.Buffer
	if err := png.Encode(&other, image.NewGray(image.Rect(0, 0, 320, 240))); err != nil {
		t.Fatal(err)
	}
	huge := bytes.Replace(good, []byte{8, 0, 240, 1, 64}, []byte{8, 0xff, 0, 0xff, 0}, 1) // the frame header's sizes
	const exif = "\xff\xe1\x00\x22Exif\x00\x00MM\x00*\x00\x00\x00\x08\x00\x01\x01\x12\x00\x03\x00\x00\x00\x01\x00\x06\x00\x00\x00\x00\x00\x00"
	for _, c := range []struct {
		frames []Frame
		want   string
	}{
		{nil, "got 0 frames"},
		{slices.Repeat([]Frame{{JPEG: good}}, 1000), "got 1000 frames"},
		{withThird(nil), "frame 3 is not a JPEG"},
		{withThird(other.Bytes()), "frame 3 is not a JPEG"},
		{withThird(make([]byte, MaxFrameBytes+1)), "frame 3 has 524289 bytes"},
		{withThird(huge), "frame 3 has 65280×65280 pixels"},
		{withThird(blankJPEG(t, 64, 48)), "frame 3 has 64×48 pixels"},
		{withThird(blankJPEG(t, 240, 320)), "but the first has 320×240"},
		{withThird(good[:len(good)-200]), "frame 3: jpeg: the picture is incomplete"},
		{withThird(slices.Concat(good[:2], []byte(exif), good[2:])), "frame 3 is rotated"},
	} {
		if _, err := decodeFrames(t.Context(), c.frames); !errors.Is(err, ErrFrames) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want %q", err, c.want)
		}
	}
}

func FuzzDecodeFrames(f *testing.F) {
	f.Add(blankJPEG(f, 320, 240))
	f.Add(blankJPEG(f, MaxSide, MinSide))
	f.Fuzz(func(t *testing.T, data []byte) {
		pictures, err := decodeFrames(t.Context(), slices.Repeat([]Frame{{JPEG: data}}, MinFrames))
		if err != nil {
			require.ErrorIs(t, err, ErrFrames)
			return
		}
		if repeated, _ := findRepeats(pictures); !repeated || max(pictures[0].Width, pictures[0].Height) > workingSide {
			t.Errorf("repeated %t, %d×%d pixels", repeated, pictures[0].Width, pictures[0].Height)
		}
	})
}
