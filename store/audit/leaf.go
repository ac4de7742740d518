package audit

import (
	"fmt"
	"strings"
	"time"
)

// LeafVersion is the version of the leaf format, member v.
const LeafVersion = 1

// MaxLeaf is the maximum size of a leaf in bytes. C2SP tlog-tiles allows 65,535 per entry; a quarter of that
// fits the longest event and limits an entry bundle of 256 leaves to 4 MiB.
const MaxLeaf = 16 << 10

// maxCode is the maximum length of a code (type, result or reason) in a leaf.
const maxCode = 128

// Leaf is one event of an audit log. Empty members are omitted. A leaf holds only ids, times and codes:
// personal values and free text are stored as commitments in PII.
type Leaf struct {
	V      int    `json:"v"`       // LeafVersion
	Seq    int64  `json:"seq"`     // position in the log, from 0
	Log    string `json:"log"`     // origin of the log; required
	ID     string `json:"id"`      // event id; required
	TS     Time   `json:"ts"`      // from the proposer's clock; required
	TSMono Time   `json:"ts_mono"` // latest ts in the log so far; required
	Node   string `json:"node"`    // proposing node; required
	Term   uint64 `json:"term"`    // Raft term
	Index  uint64 `json:"index"`   // Raft index

	Actor      Actor   `json:"actor"`
	Action     Action  `json:"action"`
	Object     Object  `json:"object,omitzero"`
	SubjectRef string  `json:"subject_ref,omitempty"` // random id of a person
	Result     Result  `json:"result"`
	Reason     string  `json:"reason,omitempty"` // a code
	Req        Request `json:"req,omitzero"`

	// PII has a commitment for each personal value, by the field's name.
	PII map[string]Commitment `json:"pii,omitempty"`
	// Data holds strings, int or int64, bool, []string, and map[string]any of
	// these. Decimal fractions, such as scores, are strings.
	Data map[string]any `json:"data,omitempty"`
}

// Actor identifies who performed an action.
type Actor struct {
	Type  string `json:"type"`            // a code: client, user, node, setup, anonymous …; required
	ID    string `json:"id,omitempty"`    // empty if unknown
	Authn string `json:"authn,omitempty"` // a code: the authentication method
}

// Object identifies the target of an action.
type Object struct {
	Type   string `json:"type"` // a code; required if there is an object
	ID     string `json:"id,omitempty"`
	SHA256 string `json:"sha256,omitempty"` // hash of the stored ciphertext, in lower-case hex
}

// Request identifies the request that caused an event, and the policy version and models that served it.
type Request struct {
	RequestID     string   `json:"request_id,omitempty"`
	Route         string   `json:"route,omitempty"`
	PolicyVersion string   `json:"policy_version,omitempty"`
	Models        []string `json:"models,omitempty"`
}

// Result is the outcome of an event.
type Result string

// The possible results.
const (
	OK      Result = "ok"      // succeeded
	Denied  Result = "denied"  // the actor lacks permission
	Refused Result = "refused" // a business or state rule forbids it
	Failed  Result = "failed"  // attempted, but an error occurred
)

// Time is in nanoseconds since 1970, UTC. In a leaf it is RFC 3339 text with
// nine decimals: as a number it would exceed what JSON readers keep exact.
type Time int64

const timeLayout = "2006-01-02T15:04:05.000000000Z"

func (t Time) String() string { return time.Unix(0, int64(t)).UTC().Format(timeLayout) }

// MarshalText formats t as in a leaf.
func (t Time) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// UnmarshalText accepts exactly what MarshalText writes.
func (t *Time) UnmarshalText(b []byte) error {
	parsed, err := time.Parse(timeLayout, string(b))
	if err == nil {
		if *t = Time(parsed.UnixNano()); t.String() == string(b) {
			return nil
		}
	}
	return fmt.Errorf("%w: invalid timestamp %.40q (expected format %s)", ErrLeaf, b, timeLayout)
}

// Encode returns the leaf as RFC 8785 canonical JSON.
func (l *Leaf) Encode() ([]byte, error) {
	if !l.Action.Valid() {
		return nil, fmt.Errorf("%w: unknown action %.40q", ErrLeaf, string(l.Action))
	}
	return l.encode()
}

// encode is like Encode, but also accepts an action logged by a later release.
func (l *Leaf) encode() ([]byte, error) {
	if err := l.validate(); err != nil {
		return nil, err
	}
	w := jsonWriter{b: make([]byte, 0, 1024), max: MaxLeaf}
	w.writeRaw("{")
	w.writeMember("action", string(l.Action))
	w.writeKey("actor")
	w.writeRaw("{")
	w.writeOptional("authn", l.Actor.Authn)
	w.writeOptional("id", l.Actor.ID)
	w.writeMember("type", l.Actor.Type)
	w.writeRaw("}")
	if len(l.Data) > 0 {
		w.writeKey("data")
		w.writeValue(l.Data, 0)
	}
	w.writeMember("id", l.ID)
	w.writeKey("index")
	w.writeInt(int64(l.Index))
	w.writeMember("log", l.Log)
	w.writeMember("node", l.Node)
	if l.Object != (Object{}) {
		w.writeKey("object")
		w.writeRaw("{")
		w.writeOptional("id", l.Object.ID)
		w.writeOptional("sha256", l.Object.SHA256)
		w.writeMember("type", l.Object.Type)
		w.writeRaw("}")
	}
	w.writeCommitments(l.PII)
	w.writeOptional("reason", l.Reason)
	w.writeRequest(&l.Req)
	w.writeMember("result", string(l.Result))
	w.writeKey("seq")
	w.writeInt(l.Seq)
	w.writeOptional("subject_ref", l.SubjectRef)
	w.writeKey("term")
	w.writeInt(int64(l.Term))
	ts := l.TS.String()
	mono := ts // the two are nearly always equal
	if l.TSMono != l.TS {
		mono = l.TSMono.String()
	}
	w.writeMember("ts", ts)
	w.writeMember("ts_mono", mono)
	w.writeKey("v")
	w.writeInt(int64(l.V))
	w.writeRaw("}")
	if w.err != nil {
		return nil, w.err
	}
	return w.b, nil
}

func (w *jsonWriter) writeMember(key, value string) {
	w.writeKey(key)
	w.writeString(value)
}

func (w *jsonWriter) writeOptional(key, value string) {
	if value != "" {
		w.writeMember(key, value)
	}
}

func (w *jsonWriter) writeCommitments(m map[string]Commitment) {
	if len(m) == 0 {
		return
	}
	w.writeKey("pii")
	w.writeRaw("{")
	for _, k := range sortedKeys(m) {
		text, _ := m[k].MarshalText() // never fails
		w.writeMember(k, string(text))
	}
	w.writeRaw("}")
}

func (w *jsonWriter) writeRequest(r *Request) {
	if r.RequestID == "" && r.Route == "" && r.PolicyVersion == "" && len(r.Models) == 0 {
		return
	}
	w.writeKey("req")
	w.writeRaw("{")
	if len(r.Models) > 0 {
		w.writeKey("models")
		w.writeList(r.Models)
	}
	w.writeOptional("policy_version", r.PolicyVersion)
	w.writeOptional("request_id", r.RequestID)
	w.writeOptional("route", r.Route)
	w.writeRaw("}")
}

// validate checks everything that jsonWriter does not check.
func (l *Leaf) validate() error {
	if _, _, _, err := ParseOrigin(l.Log); err != nil {
		return fmt.Errorf("%w: log: %w", ErrLeaf, err)
	}
	wrong := ""
	switch {
	case l.V != LeafVersion:
		wrong = fmt.Sprintf("unsupported version %d (expected %d)", l.V, LeafVersion)
	case l.Seq < 0 || l.Seq >= maxInteger || l.Term > maxInteger || l.Index > maxInteger:
		wrong = "seq, term or index is out of range"
	case l.ID == "" || l.Node == "":
		wrong = "missing id or node"
	case l.TS <= 0 || l.TSMono < l.TS:
		wrong = "ts is missing, or ts_mono is earlier than ts"
	case !l.Action.isWellFormed():
		wrong = fmt.Sprintf("malformed action %.40q", string(l.Action))
	case l.Result != OK && l.Result != Denied && l.Result != Refused && l.Result != Failed:
		wrong = fmt.Sprintf("invalid result %.40q", string(l.Result))
	case l.Object != (Object{}) && l.Object.Type == "":
		wrong = "missing object.type"
	case l.Object.SHA256 != "" && !isHexDigest(l.Object.SHA256):
		wrong = "object.sha256 must have 64 lower-case hexadecimal digits"
	}
	if wrong != "" {
		return fmt.Errorf("%w: %s", ErrLeaf, wrong)
	}
	for _, c := range [...]struct {
		name, code string
		needed     bool
	}{
		{"actor.type", l.Actor.Type, true},
		{"actor.authn", l.Actor.Authn, false},
		{"object.type", l.Object.Type, false},
		{"reason", l.Reason, false},
	} {
		if !(isCode(c.code) || c.code == "" && !c.needed) {
			return fmt.Errorf("%w: %s must be a code of 1 to %d letters, digits or any of %s; store free text as a commitment in pii",
				ErrText, c.name, maxCode, codePunctuation)
		}
	}
	return nil
}

const codePunctuation = "-_.:+/@"

func isCode(s string) bool {
	if s == "" || len(s) > maxCode {
		return false
	}
	for i := range len(s) {
		if !isAlphanumeric(s[i]) && strings.IndexByte(codePunctuation, s[i]) < 0 {
			return false
		}
	}
	return true
}

func isHexDigest(s string) bool {
	return len(s) == 64 && strings.Trim(s, "0123456789abcdef") == ""
}

// NextMono returns the ts_mono of a leaf with this action and time, if that of the leaf before it is previous. Only a
// reset of the cluster's time lets it go back.
func NextMono(previous Time, action Action, ts Time) Time {
	if action == TimeReset {
		return ts
	}
	return max(previous, ts)
}
