package node

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/kyc/verification/measurement"
)

// DecisionWait is the longest that the API lets a caller wait for a decision.
const DecisionWait = 30 * time.Second

// AcceptSpecimens is the environment entry with which a program approves the drawn
// documents that all measurements use. Earlier releases ignore it, and would refuse the flag.
const AcceptSpecimens = "GATEHOUSE_ACCEPT_SPECIMENS=1"

// Verify sends a document and a selfie in one call, and waits for the decision.
func Verify(ctx context.Context, c *client.Client, in measurement.Evidence) (*api.Session, error) {
	document, err := Picture(in.Document)
	if err != nil {
		return nil, err
	}
	selfie, err := Picture(in.Selfie)
	if err != nil {
		return nil, err
	}
	return c.Verify(ctx, "", DecisionWait, client.Verification{Session: SessionRequest(), DocumentFront: document, Selfie: selfie})
}

// Decided returns an error if a session has no decision.
func Decided(x *api.Session) error {
	if x.Decision == nil {
		return fmt.Errorf("session %s is %s after %s, not decided", x.Id, x.State, DecisionWait)
	}
	return nil
}

// Picture wraps a file for upload.
func Picture(file []byte) (*client.Picture, error) {
	return client.NewPicture(bytes.NewReader(file), int64(len(file)))
}

// SessionRequest always names the same person, so that a face that is verified
// again is not found as a duplicate.
func SessionRequest() api.SessionRequest {
	person := "specimen"
	return api.SessionRequest{Kind: api.SessionKindIdentity, SubjectRef: &person,
		Consent: api.Consent{TextVersion: "2026-03", GivenAt: time.Now().UTC().Truncate(time.Second), Channel: api.ConsentChannelBranch}}
}
