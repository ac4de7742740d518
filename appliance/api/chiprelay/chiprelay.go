// Package chiprelay defines the messages and limits of the chip relay protocol (docs/spec/chip-relay.md), which nodes and relays share.
package chiprelay

import (
	"encoding/hex"
	"time"
)

// Limits of one reading.
const (
	// StartTimeout is the time for the first message, which a relay has ready when it connects.
	StartTimeout = 5 * time.Second
	// ReadingTimeout leaves room for a large portrait in short answers over a slow reader.
	ReadingTimeout = 2 * time.Minute
	// MaxCommands fetches 400 KiB in short answers, which is several times what a passport holds.
	MaxCommands = 2048
	// MaxBatch limits the commands of one message.
	MaxBatch = 256
	// MaxMessage limits one message, and MaxReceived all that a relay sends, with the WebSocket's own frames.
	MaxMessage  = 1 << 20
	MaxReceived = 4 << 20
	// ShortAnswer and ExtendedAnswer are the most data bytes of an answer without and with extended lengths (ISO 7816-4, 5.1).
	ShortAnswer    = 256
	ExtendedAnswer = 65536
)

// AnswerTimeout returns the time that a relay has for some commands. A chip may compute for seconds over a single one.
func AnswerTimeout(commands int) time.Duration {
	return 10*time.Second + time.Duration(commands)*100*time.Millisecond
}

// Types of messages.
const (
	TypeStart    = "start"
	TypeCommands = "commands"
	TypeAnswers  = "answers"
	TypeDone     = "done"
	TypeFailed   = "failed"
)

// APDU is a command or an answer of a chip. Its text is hexadecimal.
type APDU []byte

// MarshalText implements encoding.TextMarshaler.
func (a APDU) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, a), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (a *APDU) UnmarshalText(text []byte) (err error) {
	*a, err = hex.AppendDecode(nil, text)
	return err
}

// Start is a relay's first message.
type Start struct {
	Type      string `json:"type"`
	MaxAnswer int    `json:"max_answer,omitempty"`
	CAN       string `json:"can,omitempty"`
}

// Answers is every later message of a relay.
type Answers struct {
	Type    string `json:"type"`
	Answers []APDU `json:"answers"`
}

// Step is a message of the node: commands, or the end of the reading.
type Step struct {
	Type     string `json:"type"`
	Commands []APDU `json:"commands,omitempty"`
	Progress *int   `json:"progress,omitempty"` // with commands
	*Failure
}

// Reason says why a reading has failed.
type Reason string

// The reasons. A later release may add more.
const (
	Interrupted     Reason = "interrupted"
	Unavailable     Reason = "unavailable"
	NoAccessData    Reason = "no_access_data"
	WrongAccessData Reason = "wrong_access_data"
	NoPassport      Reason = "no_passport"
	Unsupported     Reason = "unsupported"
	BadRelay        Reason = "bad_relay"
	Refused         Reason = "refused"
)

// Failure is the end of a reading of which nothing was stored. It holds no personal data.
type Failure struct {
	Reason Reason `json:"reason"`
	Detail string `json:"detail"`
	Again  bool   `json:"again"` // whether the same reading may succeed on a new connection
	// Cause is a fault of the node, for its log. It is never sent.
	Cause error `json:"-"`
}

// Fail returns the failure for a reason.
func Fail(reason Reason, detail string) *Failure {
	return &Failure{Reason: reason, Detail: detail, Again: reason == Interrupted || reason == Unavailable}
}

func (f *Failure) Error() string { return f.Detail }
