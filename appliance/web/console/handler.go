package console

import (
	"cmp"
	"mime"
	"net/http"
	"strconv"

	"gatehouse/ui"
)

// handler responds to a request, or returns why it is refused. The functions of this file build the handlers of the
// route table from the steps that many of them share.
type handler = func(*requestContext) error

// show returns a handler that loads a page and shows it.
func show[P ui.Page](title string, load func(*requestContext) (P, error)) handler {
	return func(v *requestContext) error {
		p, err := load(v)
		if err != nil {
			return err
		}
		return v.render(title, p)
	}
}

// withPurpose sets the form's purpose, or else the given one, before it calls serve.
func withPurpose(otherwise string, serve handler) handler {
	return func(v *requestContext) error {
		if err := v.requirePurpose(cmp.Or(v.typed("purpose"), otherwise)); err != nil {
			return err
		}
		return serve(v)
	}
}

// send responds with b as a whole.
func (v *requestContext) send(code int, kind string, b []byte) error {
	v.w.Header().Set("Content-Type", kind)
	v.w.Header().Set("Content-Length", strconv.Itoa(len(b)))
	v.w.WriteHeader(code)
	_, _ = v.w.Write(b) // a write error means that the client is gone
	return nil
}

const plainText = "text/plain; charset=utf-8"

// sendFile responds with a download whose name may hold any character.
func (v *requestContext) sendFile(name, kind string, b []byte) error {
	v.w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": name}))
	return v.send(http.StatusOK, kind, b)
}
