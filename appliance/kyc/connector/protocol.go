package connector

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/store/textfile"
)

const (
	// maxAnswer limits an answer's size in bytes. It leaves room for members that Gatehouse ignores.
	maxAnswer = 64 << 10
	// maxText is the number of characters of an answer's text that are kept: a few lines on the case page.
	maxText = 300
)

// Person holds identity fields by their names in the protocol.
type Person map[string]string

// Fields returns the names of the fields that a connector can receive.
func Fields() []string {
	return []string{"surname", "given_names", "birth_date", "sex", "nationality",
		"document_type", "document_number", "personal_number", "issuer", "expiry_date"}
}

// PersonOf returns a document's holder. It returns nil if no name was read or a check digit is wrong, because an
// answer about a misread person would be worthless.
func PersonOf(d *document.Document) Person {
	f := d.UsableIdentity()
	if f == nil || f.Surname+f.GivenNames == "" {
		return nil
	}
	a := measurement.Attributes(d, time.Time{})
	personal := d.PersonalNumber()
	if d.MRZ == nil && d.Type == document.IdentityCard { // A KTP or a NIN slip has no other number.
		personal = f.Number
	}
	return Person{"surname": f.Surname, "given_names": f.GivenNames, "birth_date": f.Birth.ISO, "sex": f.Sex, "nationality": a.Nationality,
		"document_type": a.DocumentType, "document_number": f.Number, "personal_number": personal, "issuer": a.Issuer, "expiry_date": f.Expiry.ISO}
}

// specimen returns the invented holder of ICAO's sample passport.
func specimen() Person {
	return Person{"surname": "ERIKSSON", "given_names": "ANNA MARIA", "birth_date": "1974-08-12", "sex": "F", "nationality": "UTO",
		"document_type": document.Passport, "document_number": "L898902C3", "personal_number": "ZE184226B", "issuer": "UTO", "expiry_date": "2012-04-15"}
}

// only returns the named fields of p.
func (p Person) only(fields []string) Person {
	some := Person{}
	for _, name := range fields {
		if slices.Contains(Fields(), name) {
			some[name] = p[name]
		}
	}
	return some
}

// request is the body that a service receives.
type request struct {
	Type      string `json:"type"`
	Connector string `json:"connector"`
	Tenant    string `json:"tenant"`
	Session   string `json:"session,omitempty"`
	Test      bool   `json:"test"`
	Person    Person `json:"person"`
	// Kind is the kind of session. It and Pictures are only sent to a connector that receives pictures.
	Kind     string        `json:"kind,omitempty"`
	Pictures []sentPicture `json:"pictures,omitempty"`
}

// requestType distinguishes a request from webhook events, which are signed the same way.
const requestType = "connector.query"

// answer is what a service has said: a signal without a name and, if it is a registry, its verdicts.
type answer struct {
	engine.Signal
	data, face engine.Status // empty unless it said pass or fail
}

// parseAnswer reads a service's answer. Its errors never quote the
// answer, which may hold personal data.
func parseAnswer(b []byte) (answer, error) {
	if len(b) > maxAnswer {
		return answer{}, fmt.Errorf("it has more than %d bytes", maxAnswer)
	}
	members, err := readMembers(textfile.TrimMark(b))
	if err != nil {
		return answer{}, err
	}
	s := answer{data: statusOf(members["data"]), face: statusOf(members["face"])}
	var result, text string
	for _, m := range []struct {
		name, kind string
		into       any
	}{{"result", "a string", &result}, {"score", "a number", &s.Value}, {"text", "a string", &text}} {
		if raw, ok := members[m.name]; ok && json.Unmarshal(raw, m.into) != nil {
			return answer{}, fmt.Errorf("%s must be %s", m.name, m.kind)
		}
	}
	switch result {
	case "pass":
		s.Status = engine.Passed
	case "fail":
		s.Status = engine.Failed
	case "unknown":
		s.Status, s.Value = engine.Unavailable, nil
	default:
		return answer{}, errors.New(`result must be "pass", "fail" or "unknown"`)
	}
	s.Note = plainText(text)
	return s, nil
}

// readMembers splits a JSON object. Unlike json.Unmarshal it refuses a repeated member, so that a second result
// cannot overrule the first.
func readMembers(b []byte) (map[string]json.RawMessage, error) {
	errSyntax := errors.New("it is not a JSON object")
	d := json.NewDecoder(bytes.NewReader(b))
	if first, _ := d.Token(); first != json.Delim('{') || !json.Valid(b) {
		return nil, errSyntax
	}
	members := map[string]json.RawMessage{}
	for d.More() {
		token, _ := d.Token()
		name, ok := token.(string)
		var value json.RawMessage
		if !ok || d.Decode(&value) != nil {
			return nil, errSyntax
		}
		if members[name] != nil {
			return nil, errors.New("it has a member twice")
		}
		members[name] = value
	}
	return members, nil
}

// plainText returns the start of s as one line, without control characters.
func plainText(s string) string {
	s = strings.Join(strings.FieldsFunc(s, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }), " ")
	if utf8.RuneCountInString(s) > maxText {
		return string([]rune(s)[:maxText-1]) + "…"
	}
	return s
}
