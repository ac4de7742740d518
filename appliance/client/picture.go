package client

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime/multipart"
	"net/textproto"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/engine/picture/format"
)

// Picture is a picture to upload. It is streamed, and read again on a retry.
type Picture struct {
	r         *io.SectionReader
	mediaType string
}

// NewPicture returns a Picture, detecting the format from the first bytes of r.
func NewPicture(r io.ReaderAt, size int64) (*Picture, error) {
	if size > maxPicture {
		return nil, fmt.Errorf("%w: too large: %d bytes (limit %d)", ErrPicture, size, maxPicture)
	}
	head := make([]byte, min(format.SniffLen, max(size, 0)))
	if _, err := r.ReadAt(head, 0); err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("reading a picture: %w", err)
	}
	if f, ok := format.Detect(head); ok {
		return &Picture{io.NewSectionReader(r, 0, size), f.MediaType()}, nil
	}
	return nil, fmt.Errorf("%w: expected %s", ErrPicture, format.Names())
}

func (p *Picture) requestBody() *body {
	return &body{contentType: p.mediaType, size: p.r.Size(), open: readerFactory(p.r)}
}

// readerFactory returns a function that creates a fresh reader of p each time, because an abandoned request
// may still be reading when the retry starts.
func readerFactory(p *io.SectionReader) func() io.Reader {
	return func() io.Reader { return io.NewSectionReader(p, 0, p.Size()) }
}

// Verification holds all inputs of a verification. DocumentBack and Chip may be nil, and so must be what the
// session's kind does not take.
type Verification struct {
	Session                             api.SessionRequest
	DocumentFront, DocumentBack, Selfie *Picture
	Chip                                *Chip // without a Response
}

// requestBody streams the verification as a form.
func (v *Verification) requestBody(key string) (*body, error) {
	session, err := json.Marshal(v.Session)
	if err != nil {
		return nil, fmt.Errorf("writing the request: %w", err)
	}
	// The chip comes first, so that the node can refuse a file before it creates the session.
	return multipartBody(key, append(v.Chip.formParts(), formPart{name: "session", kind: "application/json", text: string(session)},
		formPart{name: "document_front", picture: v.DocumentFront}, formPart{name: "document_back", picture: v.DocumentBack},
		formPart{name: "selfie", picture: v.Selfie})...)
}

// formPart is a picture, file or text in a multipart form. An empty part is omitted.
type formPart struct {
	name, kind string // kind is the text's media type; optional
	text       string
	picture    *Picture
	file       *File
}

// multipartBody streams the parts as multipart/form-data. The boundary is derived from key, so that a retry
// is byte-identical.
func multipartBody(key string, all ...formPart) (*body, error) {
	var parts []*io.SectionReader // alternating headers and contents
	size := int64(0)
	add := func(p *io.SectionReader) { parts, size = append(parts, p), size+p.Size() }
	var text strings.Builder
	flush := func() {
		s := text.String()
		add(io.NewSectionReader(strings.NewReader(s), 0, int64(len(s))))
		text.Reset()
	}
	w := multipart.NewWriter(&text)
	if err := w.SetBoundary(boundary(key)); err != nil {
		return nil, fmt.Errorf("writing the request: %w", err)
	}
	for _, p := range all {
		header := textproto.MIMEHeader{"Content-Disposition": {fmt.Sprintf(`form-data; name="%s"`, p.name)}}
		switch {
		case p.picture != nil:
			// The file name may contain a person's name, so it is not sent.
			header.Set("Content-Disposition", fmt.Sprintf(`form-data; name="%s"; filename="%s"`, p.name, p.name))
			header.Set("Content-Type", p.picture.mediaType)
		case p.file != nil:
			header.Set("Content-Disposition", multipart.FileContentDisposition(p.name, p.file.Name))
			header.Set("Content-Type", "application/octet-stream")
		case p.text == "":
			continue
		case p.kind != "":
			header.Set("Content-Type", p.kind)
		}
		to, err := w.CreatePart(header)
		if err == nil {
			_, err = io.WriteString(to, p.text)
		}
		if err != nil {
			return nil, fmt.Errorf("writing the request: %w", err)
		}
		switch {
		case p.picture != nil:
			flush()
			add(p.picture.r)
		case p.file != nil:
			flush()
			add(p.file.Body)
		}
	}
	if err := w.Close(); err != nil {
		return nil, fmt.Errorf("writing the request: %w", err)
	}
	flush()
	return &body{contentType: w.FormDataContentType(), size: size, open: func() io.Reader {
		readers := make([]io.Reader, len(parts))
		for i, p := range parts {
			readers[i] = readerFactory(p)()
		}
		return io.MultiReader(readers...)
	}}, nil
}

// boundary returns a multipart boundary of at most 70 characters (RFC 2046, 5.1.1). Nobody can plant it in a
// picture without knowing the key.
func boundary(key string) string {
	sum := sha256.Sum256([]byte("gatehouse boundary " + key))
	return hex.EncodeToString(sum[:])
}
