package list

import (
	"context"
	"encoding/xml"

	"gatehouse/appliance/kyc/table"
)

// elementReader reads an element, or returns without reading so that the element's children are visited.
type elementReader func(*xmlReader, xml.StartElement) error

// readElements passes each element to the reader of that name, and skips the elements that have none. Only
// a container is entered, and only once, so the limit on an entry's size also limits the nesting.
func readElements(ctx context.Context, f File, readers map[string]elementReader) error {
	return eachElement(ctx, f, func(d *xmlReader, at xml.StartElement) error {
		if read := readers[at.Name.Local]; read != nil {
			return read(d, at)
		}
		return d.Skip()
	})
}

// container returns the reader of an element that occurs once and holds the others. It passes the element's
// attributes to do, if that is not nil.
func container(do func(attributes map[string]string) error) elementReader {
	seen := false
	return func(_ *xmlReader, at xml.StartElement) error {
		if seen {
			return table.Errorf("the element %s occurs twice", at.Name.Local)
		}
		if seen = true; do == nil {
			return nil
		}
		attributes := map[string]string{}
		for _, a := range at.Attr {
			attributes[a.Name.Local] = a.Value
		}
		return do(attributes)
	}
}

// whole returns the reader of an element that is decoded as a whole.
func whole[T any](do func(*xmlReader, *T) error) elementReader {
	return func(d *xmlReader, at xml.StartElement) error {
		var v T
		if err := d.DecodeElement(&v, &at); err != nil {
			return err
		}
		return do(d, &v)
	}
}
