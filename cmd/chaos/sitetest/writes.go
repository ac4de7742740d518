package sitetest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
)

const (
	writeEvery = 200 * time.Millisecond
	// slot takes the pictures, because an upload to it runs no model.
	slot = api.SlotDocumentFront
)

// write is a session that the primary has acknowledged, or the picture of one.
type write struct {
	session            string
	picture            bool
	sent, acknowledged time.Time
}

func newPicture(file []byte) (*client.Picture, error) {
	return client.NewPicture(bytes.NewReader(file), int64(len(file)))
}

// sessionRequest returns the request for a session of a new person, whose key must reach the standby too.
func (r *run) sessionRequest() api.SessionRequest {
	return api.SessionRequest{Kind: api.SessionKindIdentity,
		Consent: api.Consent{TextVersion: "2026-03", GivenAt: r.began.UTC().Truncate(time.Second), Channel: api.ConsentChannelBranch}}
}

// writeSteadily creates sessions with a picture each until stop is closed. Any failure is an error, because an
// unreachable archive must not stop the primary.
func (r *run) writeSteadily(ctx context.Context, c *client.Client, stop <-chan struct{}) (all []write, err error) {
	tick := time.NewTicker(writeEvery)
	defer tick.Stop()
	for {
		select {
		case <-stop:
			return all, nil
		case <-tick.C:
		}
		picture, err := newPicture(r.Document)
		if err != nil {
			return nil, err
		}
		sent := time.Now()
		s, err := c.CreateSession(ctx, "", r.sessionRequest())
		if err != nil {
			return nil, fmt.Errorf("the primary refused a session: %w", err)
		}
		created := time.Now()
		if _, err := c.PutEvidence(ctx, s.Id, slot, picture); err != nil {
			return nil, fmt.Errorf("the primary refused a picture: %w", err)
		}
		all = append(all, write{s.Id, false, sent, created}, write{s.Id, true, created, time.Now()})
	}
}

// readPicture returns an error unless a session has the picture that was uploaded.
func (r *run) readPicture(ctx context.Context, c *client.Client, session string) error {
	var got bytes.Buffer
	if _, err := c.Evidence(ctx, session, slot, api.PurposeReview, &got); err != nil {
		return err
	}
	if !bytes.Equal(got.Bytes(), r.Document) {
		return fmt.Errorf("the picture of %s differs from the uploaded one", session)
	}
	return nil
}

// findLost returns the writes that the promoted standby lacks, in their order. A picture also counts as lost if only
// its record has arrived.
func (r *run) findLost(ctx context.Context, c *client.Client, all []write) (lost []write, err error) {
	for _, w := range all {
		if w.picture {
			err = r.readPicture(ctx, c, w.session)
		} else {
			_, err = c.Session(ctx, w.session, 0)
		}
		var problem *client.Problem
		switch {
		case errors.As(err, &problem) && (problem.Status == http.StatusNotFound || w.picture && problem.Status >= http.StatusInternalServerError):
			lost = append(lost, w)
		case err != nil:
			return nil, fmt.Errorf("session %s: %w", w.session, err)
		}
	}
	return lost, nil
}
