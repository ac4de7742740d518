package keyrotation

import (
	"context"
	"encoding/json"
	"net/http"
	"time"
)

const (
	progressPath = "/keyring-progress"
	// progressTimeout bounds the request to the leader. The status is useful even without a response.
	progressTimeout = 2 * time.Second
	maxProgress     = 16 << 10
)

// Progress describes the leader's current key rotation step. The zero value means that it is idle.
type Progress struct {
	Step        string    `json:"step,omitempty"`
	PausedUntil time.Time `json:"paused_until,omitzero"` // set if the step is a planned pause
}

// Progress asks the leader for its current step. It returns the zero value if the leader does not respond, or
// runs a release without this endpoint.
func (d *Distributor) Progress(ctx context.Context) Progress {
	if d.Raft.IsLeader() {
		return d.ownProgress()
	}
	ctx, cancel := context.WithTimeout(ctx, progressTimeout)
	defer cancel()
	var p Progress
	if b, err := d.callMember(ctx, d.Raft.Leader(), http.MethodGet, progressPath, nil, maxProgress); err != nil || json.Unmarshal(b, &p) != nil {
		return Progress{}
	}
	return p
}

func (d *Distributor) ownProgress() Progress {
	if d.Keys.Sealed() {
		return Progress{Step: "the leader is sealed and replaces no keys until it is unsealed"}
	}
	if p := d.progress.Load(); p != nil {
		return *p
	}
	return Progress{}
}

func (d *Distributor) serveProgress(w http.ResponseWriter, _ *http.Request) {
	b, err := json.Marshal(d.ownProgress())
	writeResponse(w, b, err)
}
