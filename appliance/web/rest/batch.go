package rest

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/usertext"
	"gatehouse/appliance/kyc/screening/batch"
	"gatehouse/appliance/kyc/verification/records"
)

// stallTimeout is how long a client may leave one part of a long response unread.
const stallTimeout = 2 * time.Minute

func (s *Server) screenFile(r *request) error {
	return s.ServeFileScreening(r.w, r.Request, r.who)
}

// ServeFileScreening screens the file of a multipart form, and streams the result. It returns an error only if
// it has written nothing.
func (s *Server) ServeFileScreening(w http.ResponseWriter, r *http.Request, c access.Caller) error {
	run, said, err := s.receiveCustomers(w, r, c)
	if run != nil {
		defer run.Close()
	}
	switch {
	case err != nil:
		return err
	case run == nil:
		return problem.New(problem.BadValue, "the part file is missing").WithField("file")
	case said["monitor"] != "" && said["monitor"] != "true" && said["monitor"] != "false":
		return problem.New(problem.BadValue, "monitor must be true or false").WithField("monitor")
	case said["separator"] != "" && said["separator"] != "comma" && said["separator"] != "semicolon":
		return problem.New(problem.BadValue, "separator must be comma or semicolon").WithField("separator")
	}
	if err := run.Start(r.Context(), batch.Options{Monitor: said["monitor"] == "true", Semicolon: said["separator"] == "semicolon"}); err != nil {
		return err
	}
	w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	w.Header().Set("Content-Disposition", "attachment; filename=screening-"+s.Now().UTC().Format(time.DateOnly)+".csv")
	w.Header().Set("Gatehouse-Rows", strconv.Itoa(run.Rows()))
	var columns []string
	for _, c := range run.Columns() {
		columns = append(columns, url.QueryEscape(c.Header)+"="+c.Field)
	}
	w.Header().Set("Gatehouse-Columns", strings.Join(columns, "&"))
	for _, warning := range run.Warnings() {
		w.Header().Add("Gatehouse-Warning", warning)
	}
	w.WriteHeader(http.StatusOK)
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(s.Stopping, cancel)()
	if err := run.Write(ctx, &steadyWriter{w, http.NewResponseController(w)}); err != nil {
		s.Log.Warn("the screening of a file was cut off", "request", c.Request, "error", err)
		panic(http.ErrAbortHandler) // so that the client sees that the response is incomplete
	}
	return nil
}

// receiveCustomers reads the form. It may return a run together with an error.
func (s *Server) receiveCustomers(w http.ResponseWriter, r *http.Request, c access.Caller) (run *batch.Run, said map[string]string, err error) {
	r.Body = http.MaxBytesReader(w, r.Body, batch.MaxFile+FormOverhead)
	parts, err := newFormReader(r)
	if err != nil {
		return nil, nil, err
	}
	said = map[string]string{}
	for {
		next, err := parts.next()
		if errors.Is(err, io.EOF) {
			return run, said, cmp.Or(wrapFormError(parts.drain()), http.NewResponseController(w).SetWriteDeadline(time.Time{}))
		}
		if err != nil {
			return run, nil, err
		}
		switch {
		case next.FormName() != "file":
			err = readText(said, next, "monitor", "separator")
		case run != nil:
			err = repeatedPart("file")
		default:
			body := &partReader{Reader: next}
			run, err = s.Batch.Read(r.Context(), c, uploadName(next.FileName()), body)
			err = body.explain(err)
		}
		if err != nil {
			return run, nil, err
		}
	}
}

// uploadName returns what an error calls an uploaded file.
func uploadName(sent string) string {
	name := path.Base(strings.ReplaceAll(strings.ToValidUTF8(sent, "?"), `\`, "/"))
	if name == "." || len(name) > 255 {
		return "the file"
	}
	return usertext.OneLine(name)
}

// steadyWriter sends each write at once. Only a write has a deadline, so a response may take any time while
// the client keeps reading.
type steadyWriter struct {
	w       io.Writer
	control *http.ResponseController
}

func (s *steadyWriter) Write(b []byte) (int, error) {
	if err := s.control.SetWriteDeadline(time.Now().Add(stallTimeout)); err != nil {
		return 0, err
	}
	n, err := s.w.Write(b)
	if err != nil {
		return n, err
	}
	return n, errors.Join(s.control.Flush(), s.control.SetWriteDeadline(time.Time{}))
}

func (s *Server) endMonitoring(r *request, subject string) (*api.EndedMonitoring, error) {
	record, err := s.Batch.End(r.ctx, r.who, subject)
	if err != nil {
		return nil, err
	}
	return &api.EndedMonitoring{Subject: record.Subject, Session: record.Id, State: api.SessionState(record.State),
		EndedAt: timeFromNs(record.MonitoringEndedNs)}, nil
}

func monitoredCustomerResponse(c *records.Customer) *api.MonitoredCustomer {
	if c == nil {
		return nil
	}
	return &api.MonitoredCustomer{Type: opt.Of(c.Kind), Names: c.Names, Births: opt.Slice(c.Births), Nationalities: opt.Slice(c.Nationalities),
		Documents: opt.Slice(c.Documents), AlsoScreened: opt.Slice(c.Others)}
}
