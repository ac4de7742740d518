package connector

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"gatehouse/engine"
)

func TestParseAnswer(t *testing.T) {
	for _, c := range []struct {
		answer string
		status engine.Status // empty: refused
		note   string
	}{
		{`{"result":"pass","score":612,"other":[1]}`, engine.Passed, ""},
		{"\ufeff" + `{"result":"fail","score":null,"text":"not <b>on</b>\r\nfile\u202e\u001b"}` + "\n", engine.Failed, "not <b>on</b> file"},
		{`{"result":"unknown","text":"` + strings.Repeat("ä", 400) + `"}`, engine.Unavailable, strings.Repeat("ä", 299) + "…"},
		{``, "", ""}, {`{}`, "", ""}, {`"pass"`, "", ""}, {`<html>pass</html>`, "", ""},
		{`{"result":true}`, "", ""}, {`{"result":"PASS"}`, "", ""}, {`{"Result":"pass"}`, "", ""},
		{`{"result":"fail","result":"pass"}`, "", ""},
		{`{"result":"pass"}{"result":"fail"}`, "", ""},
		{`{"result":"pass"`, "", ""},
		{`{"result":"pass","score":"612"}`, "", ""}, {`{"result":"pass","score":1e999}`, "", ""},
		{`{"result":"pass"}` + strings.Repeat(" ", maxAnswer), "", ""},
	} {
		s, err := parseAnswer([]byte(c.answer))
		if (err != nil) != (c.status == "") || s.Status != c.status || s.Note != c.note {
			t.Errorf("%.60q is read as %+v, %v", c.answer, s, err)
		}
	}
}

// Only an answer that says so passes, and its text is one short printable line.
func FuzzAnswer(f *testing.F) {
	for _, s := range []string{`{"result":"pass","score":1.5,"text":"a\nb"}`, `{"result":"fail","result":"pass"}`, `{"result":"unknown"}`, `[`} {
		f.Add([]byte(s))
	}
	f.Add([]byte(`{"result":"pass","data":"pass","face":"fail"}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		s, err := parseAnswer(b)
		var members map[string]json.RawMessage
		var result string
		if json.Unmarshal([]byte(strings.TrimPrefix(string(b), "\ufeff")), &members) == nil {
			_ = json.Unmarshal(members["result"], &result) // it stays empty
		}
		if s.Status == engine.Passed && (err != nil || result != "pass") {
			t.Errorf("%q passes: %v", b, err)
		}
		if _, err := json.Marshal(s); err != nil || !utf8.ValidString(s.Note) || utf8.RuneCountInString(s.Note) > maxText ||
			strings.ContainsFunc(s.Note, unicode.IsControl) {
			t.Errorf("%q is read as %+v, %v", b, s, err)
		}
	})
}
