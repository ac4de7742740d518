package measurement

import "time"

// These are the results of a ChallengeTry.
const (
	TryPassed      = "passed"
	TryFailed      = "failed"
	TryInterrupted = "interrupted" // not judged: it was abandoned, or a step came late
)

// ChallengeTry describes one try at the challenge. It holds no biometric data.
type ChallengeTry struct {
	StartedAt time.Time `json:"started_at"`
	Result    string    `json:"result"`
	// NoFlash is set if the customer declined flashing colours.
	NoFlash  bool     `json:"no_flash,omitempty"`
	Steps    []string `json:"steps,omitempty"` // those that were answered
	Findings []string `json:"findings,omitempty"`
	// Chain is the last link of the hash chain over the nonce and all frames.
	Chain string `json:"chain"`
}
