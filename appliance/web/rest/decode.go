package rest

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/engine/picture"
	"gatehouse/store/textfile"
)

func requestHash(r *http.Request, parts ...[]byte) [32]byte {
	h := sha256.New()
	fmt.Fprintf(h, "%s %s\n", r.Method, r.URL.Path)
	for _, p := range parts {
		sum := sha256.Sum256(p)
		h.Write(sum[:])
	}
	return [32]byte(h.Sum(nil))
}

// decodeStrict decodes one JSON value. It rejects unknown, duplicate or wrongly capitalised members, and
// trailing data.
func decodeStrict(b []byte, into any) error {
	b = textfile.TrimMark(b) // RFC 8259, 8.1: a byte order mark may be ignored
	if !utf8.Valid(b) {      // RFC 8259, 8.1
		return problem.New(problem.Malformed, "the body is not UTF-8")
	}
	if err := checkJSONMembers(b, reflect.TypeOf(into).Elem()); err != nil {
		return err
	}
	if err := json.Unmarshal(b, into); err != nil {
		var kind *json.UnmarshalTypeError
		if errors.As(err, &kind) {
			if kind.Field == "" {
				return problem.New(problem.BadValue, "the body must be a JSON object, not a %s", kind.Value)
			}
			return problem.New(problem.BadValue, "%s must not be a %s", kind.Field, kind.Value).WithField(kind.Field)
		}
		return problem.New(problem.BadValue, "a value cannot be read")
	}
	return nil
}

// maxDepth limits the nesting of a JSON body. The deepest request type has three levels.
const maxDepth = 8

func checkJSONMembers(b []byte, t reflect.Type) error {
	d := json.NewDecoder(bytes.NewReader(b))
	if err := checkJSONValue(d, t, "", 0); err != nil {
		var p *problem.Problem
		if errors.As(err, &p) {
			return err
		}
		return problem.New(problem.Malformed, "the body is not valid JSON: error near byte %d", d.InputOffset())
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return problem.New(problem.Malformed, "there is more data after the JSON value")
	}
	return nil
}

func checkJSONValue(d *json.Decoder, t reflect.Type, path string, depth int) error {
	if depth > maxDepth {
		return problem.New(problem.Malformed, "the JSON is nested too deeply")
	}
	for t != nil && t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	token, err := d.Token()
	if err != nil {
		return err
	}
	switch token {
	case json.Delim('{'):
		return checkJSONObject(d, t, path, depth)
	case json.Delim('['):
		var of reflect.Type
		if t != nil && t.Kind() == reflect.Slice {
			of = t.Elem()
		}
		for d.More() {
			if err := checkJSONValue(d, of, path+"[]", depth+1); err != nil {
				return err
			}
		}
		_, err := d.Token()
		return err
	case nil:
		if path == "" {
			return problem.New(problem.BadValue, "the body must not be null")
		}
		return problem.New(problem.BadValue, "%s must not be null; leave it out", path).WithField(path)
	}
	if text, ok := token.(string); ok && t == reflect.TypeFor[time.Time]() {
		if _, err := time.Parse(time.RFC3339, text); err != nil {
			return problem.New(problem.BadValue, "%s must be a time with its offset, such as 2026-03-02T09:00:00Z", path).WithField(path)
		}
	}
	return nil
}

func checkJSONObject(d *json.Decoder, t reflect.Type, path string, depth int) error {
	seen := map[string]bool{}
	for d.More() {
		token, err := d.Token()
		if err != nil {
			return err
		}
		name, _ := token.(string)
		at := strings.TrimPrefix(path+"."+name, ".")
		field, known := fieldType(t, name)
		if !known {
			return problem.New(problem.UnknownMember, "unknown member %.80q", at).WithField(strings.ToValidUTF8(at, "?"))
		}
		if seen[name] {
			return problem.New(problem.Malformed, "the member %s appears twice", at).WithField(at)
		}
		seen[name] = true
		if err := checkJSONValue(d, field, at, depth+1); err != nil {
			return err
		}
	}
	if _, err := d.Token(); err != nil {
		return err
	}
	if t == nil || t.Kind() != reflect.Struct || t == reflect.TypeFor[time.Time]() {
		return nil
	}
	for f := range t.Fields() {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		if !strings.Contains(options, "omitempty") && !seen[name] {
			at := strings.TrimPrefix(path+"."+name, ".")
			return problem.New(problem.BadValue, "%s is missing", at).WithField(at)
		}
	}
	return nil
}

// fieldType returns the type of the JSON member name in t. If t is not a struct, it accepts any name and
// leaves the error to the decoder.
func fieldType(t reflect.Type, name string) (reflect.Type, bool) {
	if t == nil || t.Kind() != reflect.Struct {
		return nil, true
	}
	for f := range t.Fields() {
		if tag, _, _ := strings.Cut(f.Tag.Get("json"), ","); tag == name {
			return f.Type, true
		}
	}
	return nil, false
}

// checkQueryParams rejects unknown and repeated query parameters.
func checkQueryParams(known []string, r *http.Request) error {
	query, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return problem.New(problem.Malformed, "the query cannot be read").WithField("query")
	}
	for name, values := range query {
		if !slices.Contains(known, name) {
			return problem.New(problem.UnknownMember, "unknown query parameter %.80q", name).WithField(strings.ToValidUTF8(name, "?"))
		}
		if len(values) > 1 {
			return problem.New(problem.BadValue, "the query parameter %s appears twice", name).WithField(name)
		}
	}
	return nil
}

// QueryParams returns the names of an operation's query parameters, taken from its generated parameter type.
// It reports false if the API description has no such operation.
func QueryParams(operation string) (names []string, known bool) {
	f, known := reflect.TypeFor[ServerInterface]().MethodByName(strings.ToUpper(operation[:1]) + operation[1:])
	if !known {
		return nil, false
	}
	params := f.Type.In(f.Type.NumIn() - 1)
	if params.Kind() != reflect.Struct { // no parameters, or only path parameters
		return nil, true
	}
	for p := range params.Fields() {
		if name, _, _ := strings.Cut(p.Tag.Get("form"), ","); name != "" {
			names = append(names, name)
		}
	}
	return names, true
}

// parseWait parses how long the caller wants to wait, and for which decision.
func parseWait(text *api.Wait, d time.Duration, until *api.WaitUntil) (_ time.Duration, mode session.WaitMode, err error) {
	if text != nil {
		if d, err = time.ParseDuration(*text); err != nil || d < 0 || d > MaxWait {
			return 0, 0, problem.New(problem.BadValue, "wait must be a duration like 10s").WithField("wait").WithLimit(MaxWait.String())
		}
	}
	mode, err = parseUntil(until)
	return d, mode, err
}

// parseDigest parses a Digest header (RFC 3230). Only SHA-256 is supported.
func parseDigest(text *string) ([]byte, error) {
	if text == nil {
		return nil, nil
	}
	name, value, _ := strings.Cut(*text, "=")
	b, err := base64.StdEncoding.DecodeString(value)
	if !strings.EqualFold(name, "sha-256") || err != nil || len(b) != sha256.Size {
		return nil, problem.New(problem.BadValue, "Digest must have the form sha-256=<base64 of 32 bytes>").WithField("Digest")
	}
	return b, nil
}

// readPictures reads a form that consists of exactly the named pictures into memory.
func readPictures(r *http.Request, names ...string) (map[string][]byte, error) {
	most := map[string]int{}
	for _, name := range names {
		most[name] = picture.DefaultLimits().Bytes
	}
	all, err := readFields(r, most)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if len(all[name]) == 0 {
			return nil, problem.New(problem.BadValue, "the part %s is missing or empty", name).WithField(name)
		}
	}
	return all, nil
}

// checkTime refuses a time that does not fit into a nanosecond timestamp.
func checkTime(field string, t *time.Time) error {
	if t != nil && (t.UTC().Year() < 1970 || t.UTC().Year() > 2261) {
		return problem.New(problem.BadValue, "%s must be a time between 1970 and 2261", field).WithField(field)
	}
	return nil
}

// EventStream is the media type of server-sent events.
const EventStream = "text/event-stream"

// CheckRequest returns an error if the request has an unknown API version, or a query parameter that is not
// listed in queries.
func CheckRequest(r *http.Request, queries []string) error {
	return errors.Join(checkVersionExists(r), checkQueryParams(queries, r))
}
