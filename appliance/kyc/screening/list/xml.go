package list

import (
	"context"
	"crypto/sha256"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strings"

	"golang.org/x/text/encoding/ianaindex"

	"gatehouse/appliance/kyc/table"
)

// xmlReader reads an XML file one element at a time.
type xmlReader struct {
	*table.Source
	*xml.Decoder
	depth int // elements that are open
}

// maxXMLDepth limits the nesting of elements, for each of which the decoder holds memory. Within an element
// that is decoded or skipped, the limit on an entry's size does that.
const maxXMLDepth = 64

// DecodeElement decodes the element that was opened last, up to its end.
func (d *xmlReader) DecodeElement(v any, at *xml.StartElement) error {
	d.depth--
	return d.Decoder.DecodeElement(v, at)
}

// Skip skips the element that was opened last, up to its end.
func (d *xmlReader) Skip() error {
	d.depth--
	return d.Decoder.Skip()
}

// eachElement calls do for each start element. Elements that do decodes are skipped.
func eachElement(ctx context.Context, f File, do func(*xmlReader, xml.StartElement) error) error {
	s, err := table.Open(ctx, f)
	if err != nil {
		return err
	}
	defer s.Close()
	d := &xmlReader{Source: s, Decoder: xml.NewDecoder(s)}
	d.CharsetReader = func(name string, r io.Reader) (io.Reader, error) {
		if strings.HasPrefix(strings.ToLower(name), "utf-16") { // already converted to UTF-8
			return r, nil
		}
		e, err := ianaindex.IANA.Encoding(name)
		if err != nil || e == nil {
			return nil, fmt.Errorf("%w: the XML declares the encoding %.40q", table.ErrEncoding, name)
		}
		return e.NewDecoder().Reader(r), nil
	}
	for {
		d.BeginEntry()
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return d.WithLine(err)
		}
		switch t := token.(type) {
		case xml.Directive: // a DOCTYPE may declare entities, and no publisher uses one
			return d.WithLine(table.Errorf("the file declares a document type (DOCTYPE), which is not allowed"))
		case xml.EndElement:
			d.depth--
		case xml.StartElement:
			if d.depth++; d.depth > maxXMLDepth {
				return d.WithLine(table.Errorf("the elements are nested more than %d deep", maxXMLDepth))
			}
			if err := do(d, t); err != nil {
				return d.WithLine(err)
			}
		}
	}
}

// WithLine adds the file and line to an error.
func (d *xmlReader) WithLine(err error) error {
	line, _ := d.InputPos()
	var malformed *xml.SyntaxError
	if errors.As(err, &malformed) {
		line = malformed.Line
		if malformed.Msg == "unexpected EOF" {
			err = table.ErrCutOff
		} else {
			err = table.Errorf("%s", malformed.Msg)
		}
	}
	return &table.Error{File: d.File.Name, Line: line, Err: err}
}

// sumXML extends an entry's hash with an element, ignoring indentation.
func sumXML(before [sha256.Size]byte, raw []byte) [sha256.Size]byte {
	h := sha256.New()
	h.Write(before[:])
	for part := range strings.FieldsSeq(strings.ReplaceAll(string(raw), "><", "> <")) {
		io.WriteString(h, part)
		io.WriteString(h, " ")
	}
	return [sha256.Size]byte(h.Sum(nil))
}
