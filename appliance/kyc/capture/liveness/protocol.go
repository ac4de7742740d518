package liveness

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/engine/challenge"
	"gatehouse/engine/picture/format"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// These are the limits of one step's request.
const (
	MinFrames        = challenge.MinFrames
	MaxFrames        = challenge.MaxFrames
	MaxFrameBytes    = challenge.MaxFrameBytes
	MaxManifestBytes = 8 << 10 // three times a manifest with MaxFrames
)

// These are the states that a customer sees. Finished stands for both passed and out of tries.
const (
	None     = "none"
	Running  = "running"
	TryAgain = "try_again"
	Finished = "finished"
)

// ErrStale is the cause of the problem for a step that is not the one due.
var ErrStale = errors.New("the step is not the one that is due")

// Status is all that a customer may know of a challenge.
type Status struct {
	State     string `json:"state"`
	TriesLeft int    `json:"tries_left"` // includes a running try
	// Nonce, Previous and Step are set while a try is running. The manifest repeats the first two.
	Nonce    string  `json:"nonce,omitempty"`
	Previous string  `json:"previous,omitempty"`
	Step     *Prompt `json:"step,omitempty"`
}

// Prompt tells the client what to show and record next.
type Prompt struct {
	Number     int      `json:"number"` // counts from 1
	Action     string   `json:"action"`
	Colours    []string `json:"colours,omitempty"` // as #rrggbb
	ColourMS   int      `json:"colour_ms,omitempty"`
	DurationMS int      `json:"duration_ms"`
	IntervalMS int      `json:"interval_ms"` // between frames
	MinFrames  int      `json:"min_frames"`
	MaxFrames  int      `json:"max_frames"`
	// Counted is the number of movements that count so far, and Needed how many it takes. Needed can grow.
	Counted int `json:"counted"`
	Needed  int `json:"needed"`
	// Repeat is set if the last movement did not count: "further", "other_movement" or "unclear". It never names a suspicion.
	Repeat string `json:"repeat,omitempty"`
}

// Manifest binds the frames of a step to the try, to their order and to their times.
type Manifest struct {
	Nonce    string          `json:"nonce"`
	Step     int             `json:"step"`
	Previous string          `json:"previous"`
	Frames   []ManifestFrame `json:"frames"`
}

// ManifestFrame describes one frame.
type ManifestFrame struct {
	SHA256 string `json:"sha256"` // in hex
	AtMS   int    `json:"at_ms"`  // since the step was shown
}

// StatusOf returns the status of a session's challenge without the running step, which takes a key to read.
func StatusOf(row *command.Session) *Status {
	c := row.GetChallenge()
	s := &Status{State: TryAgain, TriesLeft: state.ChallengeTriesLeft(c)}
	switch {
	case state.IsChallengeOver(row):
		s.State, s.TriesLeft = Finished, 0
	case len(c.GetRunning()) > 0:
		s.State = Running
	case c.GetDraws() == 0:
		s.State = None
	}
	return s
}

// readManifest parses a manifest, and checks that it describes exactly these frames.
func readManifest(text []byte, frames [][]byte) (*Manifest, error) {
	if len(text) > MaxManifestBytes {
		return nil, problem.New(problem.TooLarge, "the manifest is too large").WithField("manifest").WithLimit(fmt.Sprintf("%d bytes", MaxManifestBytes))
	}
	m := &Manifest{}
	if err := json.Unmarshal(text, m); err != nil {
		return nil, problem.New(problem.Malformed, "the manifest is not a JSON object with nonce, step, previous and frames").WithField("manifest")
	}
	if n := len(frames); n < MinFrames || n > MaxFrames {
		return nil, problem.New(problem.BadValue, "a step has %d to %d frames, not %d", MinFrames, MaxFrames, n).WithField("frame")
	}
	if len(m.Frames) != len(frames) {
		return nil, problem.New(problem.BadValue, "the manifest lists %d frames, but %d were sent", len(m.Frames), len(frames)).WithField("manifest")
	}
	for i, f := range m.Frames {
		if f.AtMS < 0 || f.AtMS > int(time.Hour.Milliseconds()) {
			return nil, problem.New(problem.BadValue, "at_ms of frame %d must be its time since the step was shown", i+1).WithField("manifest")
		}
		if err := checkFrame(i+1, frames[i], f.SHA256); err != nil {
			return nil, err
		}
	}
	return m, nil
}

func checkFrame(number int, data []byte, declared string) error {
	if len(data) > MaxFrameBytes {
		return problem.New(problem.TooLarge, "frame %d is too large", number).WithField("frame").WithLimit(fmt.Sprintf("%d bytes", MaxFrameBytes))
	}
	if f, ok := format.Detect(data[:min(len(data), format.SniffLen)]); !ok || f.MediaType() != frameType {
		return problem.New(problem.NotAPicture, "frame %d is not a JPEG picture", number).WithField("frame").WithAdvice("send JPEG frames of about 640 px")
	}
	sum := sha256.Sum256(data)
	if want, err := hex.DecodeString(declared); err != nil || !bytes.Equal(want, sum[:]) {
		return problem.New(problem.DigestMismatch, "the SHA-256 of frame %d is not the one in the manifest", number).WithField("frame")
	}
	return nil
}

// frameType is the media type of every frame.
const frameType = "image/jpeg"

// hash returns the next link of the chain. It covers the nonce, the link before, and every frame with its time.
func (m *Manifest) hash() string {
	h := sha256.New()
	fmt.Fprintf(h, "%q %d %q", m.Nonce, m.Step, m.Previous)
	for _, f := range m.Frames {
		fmt.Fprintf(h, " %q %d", f.SHA256, f.AtMS)
	}
	return hex.EncodeToString(h.Sum(nil))
}

// span returns the time from showing the step to its last frame.
func (m *Manifest) span() (span time.Duration) {
	for _, f := range m.Frames {
		span = max(span, f.at())
	}
	return span
}

func (f ManifestFrame) at() time.Duration { return time.Duration(f.AtMS) * time.Millisecond }

func newPrompt(r *runningTry) *Prompt {
	s := r.Step
	p := &Prompt{Number: len(r.Done) + 1, Action: string(s.Kind), DurationMS: s.DurationMS, IntervalMS: s.IntervalMS, MinFrames: MinFrames,
		MaxFrames: MaxFrames, Counted: r.Counted, Needed: r.Needed}
	switch r.Last {
	case "":
	case challenge.NoMovement:
		p.Repeat = "further"
	case challenge.WrongMovement:
		p.Repeat = "other_movement"
	default:
		p.Repeat = "unclear"
	}
	for _, c := range s.Colours {
		p.Colours, p.ColourMS = append(p.Colours, "#"+hex.EncodeToString(c[:])), int(challenge.ColourTime.Milliseconds())
	}
	return p
}
