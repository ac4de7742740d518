package appliancetest

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/engine"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

// Pictures holds one person's document and selfie, and a stranger's selfie.
type Pictures struct {
	Document, Selfie []byte // JPEG
	Stranger         []byte // a selfie of somebody else
}

// passportSeed selects the name and number in the passport that Evidence returns.
const passportSeed = 7

// issueDay returns the same time throughout the process, so that a passport and its chip agree across midnight.
func issueDay() time.Time { return days.get("issue", time.Now) }

// Evidence returns a specimen passport and selfies.
func Evidence(t testing.TB) Pictures {
	t.Helper()
	document := specimens.get("passport", func() []byte { return Passport(t, Portrait(t, "samples/obama.jpg"), passportSeed) })
	return Pictures{document, enginetest.Asset(t, "samples/obama2.jpg"), enginetest.Asset(t, "samples/biden.jpg")}
}

// Commented returns a JPEG file with a comment. It stands in for another picture of the same face, because the very file of another
// customer counts as a replay.
func Commented(jpeg []byte, comment string) []byte {
	length := binary.BigEndian.AppendUint16(nil, uint16(len(comment)+2))
	return slices.Concat(jpeg[:2], []byte{0xff, 0xfe}, length, []byte(comment), jpeg[2:])
}

// Portrait returns a decoded picture from the assets.
func Portrait(t testing.TB, asset string) *picture.Picture {
	t.Helper()
	p, err := engine.Decode(context.Background(), enginetest.Asset(t, asset))
	require.NoError(t, err)
	return p
}

// PassportOf draws the passport of a seed for the person in a sample: "obama" or "biden".
func PassportOf(t testing.TB, sample string, seed uint64) []byte {
	t.Helper()
	portrait := Portrait(t, "samples/"+sample+".jpg")
	if sample == "biden" { // his face is too small in the whole picture
		portrait = portrait.Extract(540, 700, picture.Crop(300, 40, 540, 700, 540, 700), picture.Replicate)
	}
	return Passport(t, portrait, seed)
}

// Passport draws a passport with the portrait. Each seed yields a different name and number.
func Passport(t testing.TB, portrait *picture.Picture, seed uint64) []byte {
	t.Helper()
	s, err := specimen.Draw(specimen.Options{Format: mrz.TD3, Seed: seed, Portrait: portrait, Today: issueDay(), Font: enginetest.Asset(t, "OCRB.otf")})
	require.NoError(t, err)
	const width = 900 // as scanned at 180 dpi
	var b bytes.Buffer
	require.NoError(t, specimen.WriteJPEG(&b, s.Image.Resize(width, width*s.Image.Height/s.Image.Width), 92))
	return b.Bytes()
}

// Request returns the body that creates a session. reference may be empty.
func Request(reference string) string {
	ref := ""
	if reference != "" {
		ref = fmt.Sprintf(`"subject_ref":%q,`, reference)
	}
	return `{"kind":"identity",` + ref + `"consent":{"text_version":"2026-03","given_at":"2025-01-24T09:00:00Z","channel":"branch"}}`
}

// Create creates a session and returns its ID.
func (c *Client) Create(t testing.TB, headers ...string) string {
	t.Helper()
	return c.DoWithRetry(t, "POST", "/v1/sessions", JSON(Request("")), headers...).Want(t, 201).Text(t, "id")
}

// Put uploads a JPEG picture.
func (c *Client) Put(t testing.TB, session, slot string, picture []byte, headers ...string) *Response {
	t.Helper()
	return c.Do(t, "PUT", "/v1/sessions/"+session+"/evidence/"+slot, &Body{"image/jpeg", picture}, headers...)
}

// Filled creates a session with a document and a selfie, for a person without a reference. If two such
// sessions have the same face, the one decided later is a duplicate.
func (c *Client) Filled(t testing.TB) string { return c.FilledOf(t, rand.Text()) }

// FilledOf is like Filled, for the person with the given reference.
func (c *Client) FilledOf(t testing.TB, reference string) string {
	t.Helper()
	p := Evidence(t)
	id := c.DoWithRetry(t, "POST", "/v1/sessions", JSON(Request(reference))).Want(t, 201).Text(t, "id")
	c.Put(t, id, "document_front", p.Document).Want(t, 200)
	c.Put(t, id, "selfie", p.Selfie).Want(t, 200)
	return id
}

// VerificationForm returns the body of a one-call verification, for a person without a reference.
func VerificationForm(t testing.TB, document, selfie []byte) *Body {
	return VerificationFormOf(t, "", document, selfie)
}

// VerificationFormOf is like VerificationForm, for the person with the given reference.
func VerificationFormOf(t testing.TB, reference string, document, selfie []byte) *Body {
	t.Helper()
	return Form(t, Part{"session", "application/json", []byte(Request(reference))}, Part{"document_front", "image/jpeg", document},
		Part{"selfie", "image/jpeg", selfie})
}

// Outcome returns the specimen that produces the named outcome in a test tenant.
func Outcome(t testing.TB, name string) []byte {
	t.Helper()
	return slices.Clone(specimens.get("outcome "+name, func() []byte { return drawOutcome(t, name) }))
}

func drawOutcome(t testing.TB, name string) []byte {
	t.Helper()
	all := specimen.Outcomes()
	i := slices.IndexFunc(all, func(o specimen.Outcome) bool { return o.Name == name })
	if i < 0 {
		t.Fatalf("there is no outcome %s", name)
	}
	p, err := all[i].Draw(enginetest.Asset(t, "OCRB.otf"))
	require.NoError(t, err)
	var b bytes.Buffer
	require.NoError(t, specimen.WriteJPEG(&b, p, 90))
	return b.Bytes()
}

// RequestOfKind is like Request, for any kind of session.
func RequestOfKind(kind, reference string) string {
	return strings.Replace(Request(reference), `"identity"`, `"`+kind+`"`, 1)
}

// VerifyKind runs a re-authentication or a document check in one call, with its only picture.
func (c *Client) VerifyKind(t testing.TB, kind, reference string, picture []byte) *Response {
	t.Helper()
	slot := map[string]string{"reauthentication": "selfie", "document": "document_front"}[kind]
	return c.Do(t, "POST", "/v1/verifications?"+longestWait,
		Form(t, Part{"session", "application/json", []byte(RequestOfKind(kind, reference))}, Part{slot, "image/jpeg", picture}))
}
