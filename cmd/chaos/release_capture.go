package main

import (
	"bytes"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"net/url"
	"strings"

	"gatehouse/appliance/api"
)

// captureCustomers has each customer of the previous release come back with a passport that has a chip: once in
// the bank's app, and once at a branch.
func (t *trial) captureCustomers() {
	t.run(drawPassport + " --out chipped.jpg --chip chip")
	for _, b := range t.banks() {
		s := query[api.Session](t, "echo customer | "+b.branch("session create --capture --subject-ref-file -"))
		require(s.CaptureLink != nil && s.Subject == b.customer.Subject, "the session has no link, or is not the customer's")
		t.useLink(s.CaptureLink.Url)
		s = t.awaitState(b, s.Id, api.SessionStateReview) // a still picture cannot take the challenge
		requireAssurance(s, "visual")                     // the app has uploaded the files without the proof that they announce
		t.approve(b, s)
		b.captured = s.Id
		t.awaitWebhook(b, "session.decided", s.Id)
		t.requireForwarded(s.Id, t.primary...)

		attended := t.verify(b, "customer", api.SessionStateApproved, "--document chipped.jpg --chip chip --attended --selfie", customerSelfie)
		requireAssurance(attended, "chip")
		for _, session := range []string{s.Id, attended.Id} {
			t.keepPictures(b, session, "chipped.jpg", customerSelfie)
			t.rememberSession(b, session)
		}
	}
}

func requireAssurance(s api.Session, document string) {
	require(s.Decision != nil && s.Decision.Assurance != nil, "%s has no assurance", s.Id)
	a := s.Decision.Assurance
	require(a.Document == document && (a.CloningExcluded != nil && *a.CloningExcluded) == (document == "chip"), "%s has the assurance %+v", s.Id, *a)
}

// useLink follows docs/reference/capture-protocol.md. Each request goes to another node, as behind a load balancer.
func (t *trial) useLink(link string) {
	u, err := url.Parse(link)
	must(err)
	header, sent := http.Header{}, 0
	send := func(method, path, mediaType string, body io.Reader) string {
		header.Set("Content-Type", mediaType)
		sent++
		return t.request(t.primary[sent%len(t.primary)], method, path, header, body)
	}
	const json = "application/json"
	app := decode[struct {
		Token      string
		SessionURL string `json:"session_url"`
		State      struct{ Consent struct{ Version string } }
	}](send("POST", u.Path, json, strings.NewReader("{}")))
	header.Set("Authorization", "Bearer "+app.Token)
	send("POST", app.SessionURL+"/consent", json, strings.NewReader(fmt.Sprintf(`{"agree": true, "version": %q}`, app.State.Consent.Version)))
	send("PUT", app.SessionURL+"/evidence/document_front", "image/jpeg", bytes.NewReader(t.read("chipped.jpg")))
	var chip bytes.Buffer
	form := multipart.NewWriter(&chip)
	for _, name := range []string{"SOD.bin", "DG1.bin", "DG2.bin"} {
		part, err := form.CreateFormFile("chip", name)
		must(err)
		_, err = part.Write(t.read("chip/" + name))
		must(err)
	}
	must(form.Close())
	send("PUT", app.SessionURL+"/chip", form.FormDataContentType(), &chip)
	send("POST", app.SessionURL+"/skip/document_back", json, nil)
	send("PUT", app.SessionURL+"/evidence/selfie", "image/jpeg", bytes.NewReader(t.read(customerSelfie)))
	send("POST", app.SessionURL+"/submit", json, nil)
}
