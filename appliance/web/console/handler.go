package console

import (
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

// withForm parses the form before it calls serve.
func withForm(serve handler) handler {
	return func(v *requestContext) error {
		if err := v.parseForm(); err != nil {
			return err
		}
		return serve(v)
	}
}

// withKey is like withForm, and also sets v.idem from the form's idempotency key.
func withKey(serve handler) handler {
	return withForm(func(v *requestContext) (err error) {
		if v.idem, err = v.idempotencyKey(); err != nil {
			return err
		}
		return serve(v)
	})
}

// onPage is like withKey for a form that needs its page. If do fails, the page is shown again with the error and with
// the input that do has put into it.
func onPage[P formPage](title string, load func(*requestContext) (P, error), do func(*requestContext, P) error) handler {
	return withKey(func(v *requestContext) error {
		p, err := load(v)
		if err != nil {
			return err
		}
		if err := do(v, p); err != nil {
			return &formError{title, p, err}
		}
		return nil
	})
}

// confirmed calls do only if the box of a destructive form is ticked.
func confirmed[P formPage](do func(*requestContext, P) error) func(*requestContext, P) error {
	return func(v *requestContext, p P) error {
		if err := v.checkConfirmed(); err != nil {
			return err
		}
		return do(v, p)
	}
}

// refuseForm returns the error that shows a page again with the cause of a refusal, or only the cause if the page
// cannot be loaded.
func refuseForm[P formPage](title string, load func() (P, error), cause error) error {
	p, err := load()
	if err != nil {
		return cause
	}
	return &formError{title, p, cause}
}

// send responds with b as a whole.
func (v *requestContext) send(code int, kind string, b []byte) error {
	v.w.Header().Set("Content-Type", kind)
	v.w.Header().Set("Content-Length", strconv.Itoa(len(b)))
	v.w.WriteHeader(code)
	_, _ = v.w.Write(b) // a write error means that the client is gone
	return nil
}

// sendFile responds with a download whose name may hold any character.
func (v *requestContext) sendFile(name, kind string, b []byte) error {
	v.w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": name}))
	return v.send(http.StatusOK, kind, b)
}
