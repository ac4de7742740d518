package rest

import (
	"cmp"
	"context"
	"errors"
	"io"
	"mime/multipart"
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
	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/imports/batch"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/screening"
)

// stallTimeout is how long a client may leave one part of a long response unread.
const stallTimeout = 2 * time.Minute

func (s *Server) screenFile(r *request) error {
	run, options, err := s.ReceiveCustomers(r.w, r.Request, r.who)
	if err != nil {
		return err
	}
	defer run.Close()
	if err := run.Parse(r.ctx, options); err != nil {
		return err
	}
	return s.SendScreening(r.w, r.Request, r.who, run)
}

// SendScreening screens a parsed file, and streams the result. It returns an error only if it has written nothing.
func (s *Server) SendScreening(w http.ResponseWriter, r *http.Request, c access.Caller, run *batch.Run) error {
	if err := run.Start(r.Context()); err != nil {
		return err
	}
	w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	w.Header().Set("Content-Disposition", "attachment; filename="+trialPrefix(c)+run.ResultName())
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

// ReceiveCustomers reads a form with a file of customers, which may also have the named fields. The caller must parse
// and close the run.
func (s *Server) ReceiveCustomers(w http.ResponseWriter, r *http.Request, c access.Caller, fields ...string) (_ *batch.Run, o batch.Options, err error) {
	limitBody(w, r, batch.MaxFile+FormOverhead)
	parts, err := newFormReader(r)
	var run *batch.Run
	defer func() {
		if err != nil && run != nil {
			run.Close()
		}
	}()
	said := map[string]string{}
	for err == nil {
		var next *multipart.Part
		if next, err = parts.next(); errors.Is(err, io.EOF) {
			err = cmp.Or(wrapFormError(parts.drain()), http.NewResponseController(w).SetWriteDeadline(time.Time{}))
		}
		if next == nil {
			break
		}
		err = s.readUploadPart(c, next, said, append(fields, "monitor", "separator", "encoding"), func(name string, body io.Reader) (err error) {
			if run != nil {
				return repeatedPart("file")
			}
			run, err = s.Batch.Read(r.Context(), c, uploadName(name), body)
			return err
		})
	}
	switch {
	case err != nil:
		return nil, o, err
	case run == nil:
		return nil, o, problem.New(problem.BadValue, "the part file is missing").WithField("file")
	case said["monitor"] != "" && said["monitor"] != "true" && said["monitor"] != "false":
		return nil, o, problem.New(problem.BadValue, "monitor must be true or false").WithField("monitor")
	case said["separator"] != "" && said["separator"] != "comma" && said["separator"] != "semicolon":
		return nil, o, problem.New(problem.BadValue, "separator must be comma or semicolon").WithField("separator")
	}
	o.Monitor, o.Semicolon = said["monitor"] == "true", said["separator"] == "semicolon"
	if o.Monitor { // before the answer begins, which could then only break off
		if err := s.GoLive.Admit(r.Context(), c.Tenant); err != nil {
			return nil, o, err
		}
	}
	o.Encoding = said["encoding"]
	o.Mapping.Columns, err = screening.ParseColumns(said["columns"], customerfile.Fields())
	return run, o, cmp.Or(err, screening.CheckEncoding(o.Encoding))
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
