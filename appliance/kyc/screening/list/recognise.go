package list

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"

	"gatehouse/appliance/kyc/table"
	"gatehouse/store/textfile"
)

// fileKind is the type of a list file.
type fileKind string

const (
	sdn      fileKind = "sdn" // OFAC's entries; the next three hold their details
	comments fileKind = "comments"
	alt      fileKind = "alt"
	add      fileKind = "add"
	advanced fileKind = "advanced"
	un       fileKind = "un"
	eu       fileKind = "eu"
	uk       fileKind = "uk"
	ukOld    fileKind = "uk-ofsi"
	own      fileKind = "own"

	ofacShort    fileKind = "ofac-xml"
	ofacEnhanced fileKind = "ofac-enhanced"
	euXML        fileKind = "eu-xml"
	ukXML        fileKind = "uk-xml"
	ukEarly      fileKind = "uk-ofsi-early"
	seco         fileKind = "seco"
	cslTable     fileKind = "csl-csv"
	cslJSON      fileKind = "csl-json"
	ftm          fileKind = "ftm"
	ftmSimple    fileKind = "ftm-simple"
)

// detectedFile is a file whose kind is known.
type detectedFile struct {
	file   File
	kind   fileKind
	layout table.Layout
	own    ownForm
}

const (
	// maxTitleRows limits the rows searched for a header, above which spreadsheets may put titles.
	maxTitleRows = 10
)

// detectFile detects a file's kind from its first bytes.
func detectFile(ctx context.Context, f File) (*detectedFile, error) {
	s, err := table.Open(ctx, f)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	head, err := s.Peek(table.SniffLen)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, &table.Error{File: f.Name, Err: err}
	}
	one := &detectedFile{file: f}
	one.kind, one.layout, err = detectKind(head)
	if found, err := detectOwn(ctx, one); found || err != nil {
		return one, markOwn(err)
	}
	if err != nil {
		return nil, &table.Error{File: f.Name, Err: err}
	}
	return one, nil
}

func detectKind(head []byte) (fileKind, table.Layout, error) {
	text := bytes.TrimSpace(head)
	switch {
	case len(text) == 0:
		return "", table.Layout{}, table.ErrEmpty
	case bytes.HasPrefix(head, []byte("PK\x03\x04")): // detectOwn takes it for a workbook
		return "", table.Layout{}, ErrUnknown
	case bytes.HasPrefix(head, []byte{0x1f, 0x8b}):
		return "", table.Layout{}, table.Errorf("the file is compressed: unpack it")
	case text[0] == '<':
		k, err := xmlKind(text)
		return k, table.Layout{}, err
	case text[0] == '{' && bytes.Contains(text, []byte(`"schema"`)):
		return ftm, table.Layout{}, nil
	case text[0] == '{' && (bytes.Contains(text, []byte(`"results"`)) || bytes.Contains(text, []byte(`"sources_used"`))):
		return cslJSON, table.Layout{}, nil
	case bytes.IndexByte(head, 0) >= 0:
		return "", table.Layout{}, table.ErrEncoding
	case bytes.Contains(head, []byte("Naal_wholename")):
		return "", table.Layout{}, table.Errorf("the file is version 1.0 of the EU's CSV: use version 1.1")
	}

	header, found := table.FirstHeader(head, func(row table.Header) bool {
		kind, _ := tableKind(row.Cells)
		return kind != "" && row.Skip < maxTitleRows
	})
	if !found {
		return "", table.Layout{}, ErrUnknown
	}
	kind, width := tableKind(header.Cells)
	header.Width = width
	return kind, header.Layout, nil
}

func xmlKind(text []byte) (fileKind, error) {
	for _, root := range []struct {
		name string
		kind fileKind
	}{{"CONSOLIDATED_LIST", un}, {"Sanctions", advanced}, {"sdnList", ofacShort}, {"sanctionsData", ofacEnhanced}, {"export", euXML},
		{"Designations", ukXML}, {"swiss-sanctions-list", seco}} {
		if _, after, there := bytes.Cut(text, []byte("<"+root.name)); there && len(after) > 0 && strings.IndexByte(" \t\r\n>", after[0]) >= 0 {
			return root.kind, nil
		}
	}
	lower := bytes.ToLower(text[:min(len(text), 1<<10)])
	switch {
	case bytes.Contains(lower, []byte("<html")), bytes.Contains(lower, []byte("<!doctype html")):
		return "", table.Errorf("the file is a web page: the download has failed")
	case bytes.Contains(text, []byte("<ArrayOfFinancialSanctionsTarget")):
		return "", table.Errorf("the file is the XML of OFSI's closed list: use the UK Sanctions List, or ConList.csv")
	}
	return "", ErrUnknown
}

// tableKind detects a table's kind from its header or, without one, its first row, whose width it then returns too.
func tableKind(cells []string) (_ fileKind, width int) {
	names := make([]string, len(cells))
	for i, name := range cells {
		names[i] = strings.ToLower(strings.Trim(textfile.DropMarks(name), " "))
	}

	switch {
	case slices.Contains(names, "entity_logicalid"):
		return eu, 0
	case hasAll(names, "unique id", "name 6"):
		return uk, 0
	case hasAll(names, "group id", "name 6", "ni number") && !slices.Contains(names, "passport number"):
		return ukEarly, 0
	case hasAll(names, "group id", "name 6"):
		return ukOld, 0
	case hasAll(names, "source", "entity_number", "alt_names"):
		return cslTable, 0
	case hasAll(names, "id", "schema", "dataset"):
		return ftmSimple, 0
	case isOwnHeader(names):
		return own, 0
	}

	if _, err := strconv.Atoi(names[0]); err != nil {
		return "", 0
	}
	for names[len(names)-1] == "" {
		names = names[:len(names)-1]
	}
	return map[int]fileKind{12: sdn, 6: add, 5: alt, 2: comments}[len(names)], len(names)
}

func hasAll(names []string, wanted ...string) bool {
	return !slices.ContainsFunc(wanted, func(name string) bool { return !slices.Contains(names, name) })
}
