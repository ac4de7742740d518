package rig

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"mime/multipart"
	"net/http"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/task"
	"gatehouse/appliance/client"
	"gatehouse/appliance/kyc/capture/liveness"
	"gatehouse/engine/challenge"
)

const jsonType = "application/json"

// Performer is whoever is in front of a phone during the challenge.
type Performer interface {
	Perform(challenge.Step) ([]challenge.Frame, error)
}

// Phone speaks the capture protocol for one session, as the page's script does.
type Phone struct {
	Session   string
	State     CaptureState
	Challenge liveness.Status
	NoFlash   bool // declines the colours

	http   *http.Client
	header http.Header
	url    string
}

// CaptureState says what a node wants of a phone next.
type CaptureState struct {
	Step, Retake string
}

// OpenLink creates a session as a branch, opens its capture link and consents.
func OpenLink(ctx context.Context, n *Node, branch *client.Client) (*Phone, error) {
	session, err := branch.CreateSession(ctx, "", api.SessionRequest{Kind: api.SessionKindIdentity, Capture: &api.CaptureRequest{}})
	if err != nil {
		return nil, err
	}
	p := &Phone{http: &http.Client{Transport: n.Transport()}, header: http.Header{"Accept": {jsonType}}, Session: session.Id, url: n.Address + "/capture/"}
	var opened struct {
		Token string
		State struct{ Consent struct{ Version string } }
	}
	_, start, _ := strings.Cut(session.CaptureLink.Url, "/capture/")
	if err := p.Post(ctx, start, jsonType, []byte("{}"), &opened); err != nil {
		return nil, err
	}
	p.url += "session/" + session.Id
	p.header.Set("Authorization", "Bearer "+opened.Token)
	return p, p.Post(ctx, "/consent", jsonType, fmt.Appendf(nil, `{"agree": true, "version": %q}`, opened.State.Consent.Version), &p.State)
}

// Close ends the phone's connections.
func (p *Phone) Close() { p.http.CloseIdleConnections() }

// Refresh reads the state.
func (p *Phone) Refresh(ctx context.Context) error {
	b, err := Fetch(ctx, p.http, http.MethodGet, p.url, p.header, nil)
	if err != nil {
		return err
	}
	p.State = CaptureState{}
	return json.Unmarshal(b, &p.State)
}

// Post sends a request, and decodes the response into answer unless that is nil.
func (p *Phone) Post(ctx context.Context, path, kind string, body []byte, answer any) error {
	p.header.Set("Content-Type", kind)
	b, err := Fetch(ctx, p.http, http.MethodPost, p.url+path, p.header, bytes.NewReader(body))
	if err != nil || answer == nil {
		return err
	}
	return json.Unmarshal(b, answer)
}

// TryChallenge answers the steps of one try.
func (p *Phone) TryChallenge(ctx context.Context, customer Performer) error {
	err := p.Post(ctx, "/challenge", jsonType, fmt.Appendf(nil, `{"no_flash": %t}`, p.NoFlash), &p.Challenge)
	for err == nil && p.Challenge.State == liveness.Running {
		err = p.answerStep(ctx, customer)
	}
	return err
}

func (p *Phone) answerStep(ctx context.Context, customer Performer) error {
	asked, shown := p.Challenge.Step, time.Now()
	step := challenge.Step{Kind: challenge.Kind(asked.Action), DurationMS: asked.DurationMS, IntervalMS: asked.IntervalMS}
	for _, text := range asked.Colours {
		var c challenge.Colour
		if _, err := hex.Decode(c[:], []byte(text[1:])); err != nil {
			return err
		}
		step.Colours = append(step.Colours, c)
	}
	frames, err := customer.Perform(step)
	if err != nil {
		return err
	}
	m := liveness.Manifest{Nonce: p.Challenge.Nonce, Step: asked.Number, Previous: p.Challenge.Previous}
	for _, f := range frames {
		m.Frames = append(m.Frames, liveness.ManifestFrame{SHA256: fmt.Sprintf("%x", sha256.Sum256(f.JPEG)), AtMS: int(f.At.Milliseconds())})
	}
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	manifest, err := json.Marshal(m)
	err = errors.Join(err, form.WriteField("manifest", string(manifest)))
	for _, f := range frames {
		err = errors.Join(err, form.WriteField("frame", string(f.JPEG)))
	}
	// The node refuses frames that come sooner than they can have been recorded.
	if err := errors.Join(err, form.Close(), task.Sleep(ctx, frames[len(frames)-1].At-time.Since(shown))); err != nil {
		return err
	}
	p.Challenge = liveness.Status{}
	return p.Post(ctx, "/challenge/steps", form.FormDataContentType(), body.Bytes(), &p.Challenge)
}
