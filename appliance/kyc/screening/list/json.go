package list

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"unicode/utf8"

	"gatehouse/appliance/kyc/table"
)

// unmarshalJSON decodes one entry. The decoder limits the nesting, and source the size.
func unmarshalJSON(raw []byte, v any) error {
	if !utf8.Valid(raw) { // the decoder would replace the letters silently
		return table.ErrEncoding
	}
	return describeJSONError(json.Unmarshal(raw, v))
}

// describeJSONError converts the decoder's errors to those of this package.
func describeJSONError(err error) error {
	var malformed *json.SyntaxError
	var mistyped *json.UnmarshalTypeError
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return table.ErrCutOff
	case errors.As(err, &malformed):
		return table.Errorf("the JSON is malformed: %v", malformed)
	case errors.As(err, &mistyped):
		return table.Errorf("the field %q must not be a JSON %.20s", mistyped.Field, mistyped.Value)
	}
	return err
}

// jsonReader reads a JSON document one value at a time, and knows its line.
type jsonReader struct {
	source *table.Source
	*json.Decoder
	breaks int // line breaks that were passed to the decoder
}

func newJSONReader(s *table.Source) *jsonReader {
	r := &jsonReader{source: s}
	r.Decoder = json.NewDecoder(r)
	return r
}

// Read feeds the decoder.
func (r *jsonReader) Read(b []byte) (int, error) {
	n, err := r.source.Read(b)
	r.breaks += bytes.Count(b[:n], []byte{'\n'})
	return n, err
}

// WithLine adds the file and line to an error.
func (r *jsonReader) WithLine(err error) error {
	ahead, _ := io.ReadAll(r.Buffered())
	return &table.Error{File: r.source.File.Name, Line: 1 + r.breaks - bytes.Count(ahead, []byte{'\n'}), Err: describeJSONError(err)}
}

// expect consumes a bracket.
func (r *jsonReader) expect(bracket json.Delim) error {
	token, err := r.Token()
	if err == nil && token != bracket {
		return table.Errorf("the JSON lacks a %v", bracket)
	}
	return err
}

// next decodes the next value into each target.
func (r *jsonReader) next(targets ...any) error {
	r.source.BeginEntry()
	var raw json.RawMessage
	if err := r.Decode(&raw); err != nil {
		return err
	}
	for _, v := range targets {
		if err := unmarshalJSON(raw, v); err != nil {
			return err
		}
	}
	return nil
}

// hasJSONValue reports whether a field is neither absent nor empty.
func hasJSONValue(raw json.RawMessage) bool {
	return len(bytes.Trim(raw, "[]{}\" \t\r\n")) > 0 && string(raw) != "null"
}
