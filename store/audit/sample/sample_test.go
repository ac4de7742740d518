package sample_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/audit"
	"gatehouse/store/audit/sample"
)

const request = `# Audit of Q3
Log: clu_a/ten_b/e1
events 1000
root sCkl/iEQrIBjBF7I2zH+qE7sKNcGmz9R8ie0FRRYzHw=
first_day	2026-07-01
last_day 2026-09-30

outcome Approved
customers 3
nonce 7f3a9c41d2e8b650`

func parse(t *testing.T) *sample.Request {
	r, err := sample.ParseRequest([]byte(request))
	require.NoError(t, err, "the request")
	return r
}

func FuzzRequest(f *testing.F) {
	for mistake, named := range map[[2]string]string{
		{"customers 3", "customers 0"}:   "customers must be 1 to 500",
		{"2026-09-30", "30.09.2026"}:     "line 6",
		{"2026-09-30", "2026-06-30"}:     "before its first_day",
		{"nonce 7f3a9c41d2e8b650", ""}:   "lacks the line nonce",
		{"7f3a9c41d2e8b650", "short"}:    "16 to 128",
		{"# Audit of Q3", "events 1000"}: "line 3 of the request is repeated",
	} {
		text := strings.Replace(request, mistake[0], mistake[1], 1)
		_, err := sample.ParseRequest([]byte(text))
		assert.ErrorContains(f, err, named, "with %q", mistake[1])
		f.Add(text)
	}
	f.Add(request)
	f.Fuzz(func(t *testing.T, text string) {
		if r, err := sample.ParseRequest([]byte(text)); err == nil {
			again, err := sample.ParseRequest([]byte(r.String()))
			require.NoError(t, err, "the canonical form")
			assert.Equal(t, r, again, "the request, read again")
		}
	})
}

// approvals returns a log in which the customers sub_0 to sub_9 are approved within the period.
func approvals() (all []*audit.Leaf) {
	for i := range 10 {
		at := audit.Time(time.Date(2026, 8, 1, i, 0, 0, 0, time.UTC).UnixNano())
		all = append(all, &audit.Leaf{
			Seq:        int64(i),
			TS:         at,
			TSMono:     at,
			Action:     audit.DecisionMake,
			Result:     audit.OK,
			Object:     audit.Object{Type: "session", ID: fmt.Sprint("ses_", i)},
			SubjectRef: fmt.Sprint("sub_", i),
			Data:       map[string]any{"outcome": "approved"},
		})
	}
	return all
}

func draw(r *sample.Request) []sample.Customer {
	d := sample.NewDrawer(r)
	for _, l := range approvals() {
		d.Add(l)
	}
	drawn, _ := d.Draw()
	return drawn
}

func TestDrawIsThatOfTheFormatPage(t *testing.T) {
	var subjects []string
	for _, c := range draw(parse(t)) {
		subjects = append(subjects, c.Subject)
	}
	page, err := os.ReadFile("../../../docs/spec/audit-sample.md")
	require.NoError(t, err)
	assert.Contains(t, string(page), "draws `"+strings.Join(subjects, "`, `")+"`", "the page's test vector")
}

func TestBankCannotChooseTheDraw(t *testing.T) {
	r := parse(t)
	drawn := draw(r)
	finish := func(given []sample.Customer, leaves []*audit.Leaf) error {
		c := sample.NewChecker(r, given)
		for _, l := range leaves {
			c.Add(l)
		}
		_, err := c.Finish()
		return err
	}
	assert.NoError(t, finish(drawn, approvals()), "the true draw")
	assert.ErrorContains(t, finish(drawn[:2], approvals()), drawn[2].Subject+", is omitted", "an omitted customer")
	assert.ErrorContains(t, finish(drawn, approvals()[1:]), "after the start of the period", "a range that begins too late")

	r.Customers++
	next := draw(r)[3]
	r.Customers--
	assert.ErrorContains(t, finish([]sample.Customer{drawn[0], drawn[1], next}, approvals()), "in their place", "a substituted customer")
}

func FuzzPiece(f *testing.F) {
	f.Add(`{"session":"ses_1"}` + "\n" + `{"result":"{}","values":[{"seq":1,"field":"name"}],"later":["x"]}`)
	f.Add(`{"session":"ses_1","evidence":"evd_1"}` + "\nbytes")
	f.Fuzz(func(t *testing.T, piece string) {
		c := sample.NewChecker(parse(t), []sample.Customer{{Subject: "sub_1", Sessions: []string{"ses_1"}}})
		c.Prove = func([]byte) (*audit.Leaf, error) { return nil, os.ErrInvalid }
		c.Add(approvals()[1])
		if c.ReadPiece(strings.NewReader(piece)) == nil {
			assert.Contains(t, piece, "1", "a piece that is accepted names the session")
		}
	})
}

// The log has commitments to these bytes, so no release may encode a stored result otherwise.
func TestResultEncodingIsFrozen(t *testing.T) {
	got, err := sample.EncodeResult([]byte(`{"outcome":"review","score":61.5,"rules":"default/8","evidence":["evd_1"],"assurance":{"proof":"mrz"},
		"reasons":[{"rule":"r","signal":"s","outcome":"review","text":"names another"}],"signals":[{"name":"s","status":"failed","value":1e-7,"note":"n"}]}`),
		[]byte(`{"likeness":{},"document":{"type":"passport","fields":{"surname":{"value":"MÜLLER <&>","visual":"x"},"birth":{"value":"1980"}}}}`))
	require.NoError(t, err)
	assert.Equal(t, `{"outcome":"review","score":61.5,"rules":"default/8","settings":"","reasons":[{"rule":"r","signal":"s","outcome":"review"}],`+
		`"signals":[{"name":"s","status":"failed","value":1e-7,"threshold":null}],"assurance":{"document":"","presence":"","proof":"mrz"},`+
		`"evidence":["evd_1"],"document":{"type":"passport","fields":{"birth":{"value":"1980"},"surname":{"value":"MÜLLER \u003c\u0026\u003e"}}}}`,
		string(got), "the encoding")

	got, err = sample.EncodeResult([]byte(`{"assurance":{"document":"chip","cloning_excluded":true,"chip_proof":"pace_cam"}}`), []byte(`{}`))
	require.NoError(t, err)
	assert.Contains(t, string(got), `"assurance":{"document":"chip","presence":"","proof":"","chip_proof":"pace_cam"},`, "the encoding with a chip's proof")
}
