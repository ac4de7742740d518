// Package reporting produces the files that a bank hands to a regulator or an auditor: the KYC report of a session
// or a customer, and the evidence for an ISO 27001 audit.
//
// A report is first collected into a struct, which is also its JSON form. PDF and HTML are laid out from that struct
// alone, so the formats cannot disagree. No report is returned before the audit log has recorded it.
package reporting

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"golang.org/x/sync/semaphore"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/engine/picture"
	"gatehouse/store/id"
	"gatehouse/store/state"
	"gatehouse/ui/document"
)

// maxConcurrent limits the reports in the making, each of which holds its pictures in memory and occupies a core.
// Further requests wait.
const maxConcurrent = 2

// Config holds the dependencies of a Service.
type Config struct {
	Store        *records.Store
	Customers    *customers.Service
	Reviews      *review.Service
	Screening    *screening.Service
	AuditLog     *auditlog.Service
	Pictures     Pictures
	Names        Names
	BlockReasons BlockReasons
	Fonts        *document.Fonts
	Version      string
	// Installation is what the evidence for an audit describes.
	Installation
}

// Pictures decodes evidence, and records each access.
type Pictures interface {
	Picture(ctx context.Context, c access.Caller, session, evidence string) (*picture.Picture, error)
}

// Names names a tenant's users and API clients.
type Names interface {
	ActorName(tenant, actor string) string
}

// Service produces reports. It is safe for concurrent use.
type Service struct {
	Config
	slots *semaphore.Weighted
}

// New returns a service.
func New(c Config) *Service { return &Service{Config: c, slots: semaphore.NewWeighted(maxConcurrent)} }

// Format is the file format of a report, and the extension of its file.
type Format string

// The formats.
const (
	PDF  Format = "pdf"
	HTML Format = "html"
	JSON Format = "json"
)

// MediaType returns the Content-Type of a format, or "" if it is unknown.
func (f Format) MediaType() string {
	return map[Format]string{PDF: "application/pdf", HTML: "text/html; charset=utf-8", JSON: "application/json"}[f]
}

// File is a finished report.
type File struct {
	Name   string // has IDs, but no personal data
	Format Format
	Data   []byte
	// Missing holds the characters for which a PDF has no glyph.
	Missing []rune
}

// Head says what a report is, and who has asked for it.
type Head struct {
	// Format names the layout of the JSON. Members are only ever added to it.
	Format       string    `json:"format"`
	CreatedAt    time.Time `json:"created_at"`
	CreatedBy    Actor     `json:"created_by"`
	Purpose      string    `json:"purpose,omitempty"`
	Tenant       string    `json:"tenant"`
	Organisation string    `json:"organisation"`
	Test         bool      `json:"test,omitempty"`
	Trial        bool      `json:"trial,omitempty"`
	Version      string    `json:"gatehouse_version"`
}

// Actor is a user, an API client or a node.
type Actor struct {
	ID   string `json:"id"`
	Name string `json:"name,omitempty"`
}

// report is the JSON form of a report, which can lay itself out.
type report interface{ layOut() *document.Document }

// produce collects a report from the cluster's current state, and renders it.
func (s *Service) produce(ctx context.Context, name string, f Format, collect func() (report, error)) (*File, error) {
	if f.MediaType() == "" {
		return nil, problem.New(problem.BadValue, "format must be pdf, html or json").WithField("format")
	}
	if err := s.slots.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	defer s.slots.Release(1)
	if err := s.Store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	r, err := collect()
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	var rendered document.Result
	switch f {
	case PDF:
		rendered, err = document.PDF(ctx, &b, r.layOut(), s.Fonts)
	case HTML:
		err = document.HTML(ctx, &b, r.layOut())
	default:
		e := json.NewEncoder(&b)
		e.SetIndent("", "  ")
		err = e.Encode(r)
	}
	if err != nil {
		return nil, fmt.Errorf("writing %s as %s: %w", name, f, err)
	}
	return &File{Name: name + "." + string(f), Format: f, Data: b.Bytes(), Missing: rendered.Missing}, nil
}

func (s *Service) newHead(c access.Caller, format string) (Head, error) {
	h := Head{
		Format:    format,
		CreatedAt: s.Store.Now().UTC(),
		CreatedBy: s.actor(c, c.Client),
		Purpose:   c.Purpose,
		Tenant:    c.Tenant,
		Test:      c.IsTest(),
		Trial:     c.Trial,
		Version:   s.Version,
	}
	err := s.Store.State.View(func(v *state.View) error {
		t, err := v.Tenant(c.Tenant)
		h.Organisation = t.GetName()
		return err
	})
	return h, err
}

func (s *Service) actor(c access.Caller, who string) Actor {
	switch {
	case who == "":
		return Actor{}
	case id.Check(id.Node, who) == nil:
		return Actor{ID: who, Name: "Gatehouse"}
	}
	return Actor{ID: who, Name: s.Names.ActorName(c.Tenant, who)}
}

// timeFromNs returns the zero time for 0, by which the state means "never".
func timeFromNs(ns int64) time.Time {
	if ns == 0 {
		return time.Time{}
	}
	return time.Unix(0, ns).UTC()
}
