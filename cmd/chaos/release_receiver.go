package main

import (
	"io"
	"log"
	"net/http"
	"strings"
	"sync"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
)

// receiver is the bank's system that receives webhooks.
type receiver struct {
	url, certificate string
	server           *http.Server

	mu       sync.Mutex
	requests []delivery
}

type delivery struct {
	header http.Header
	body   []byte
}

func (t *trial) startReceiver() {
	endpoint, err := t.bed.AddClient(t.ctx)
	must(err)
	l, certificate, err := endpoint.ListenTLS(443)
	must(err)
	r := &receiver{url: "https://" + endpoint.Addr().String() + "/hooks", certificate: certificate}
	r.server = &http.Server{Handler: r, ReadHeaderTimeout: time.Minute, ErrorLog: log.New(io.Discard, "", 0)}
	go func() { _ = r.server.Serve(l) }() // returns when the server is closed
	t.receiver = r
}

func (r *receiver) close() { _ = r.server.Close() } // nothing is left to save

func (r *receiver) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	body, err := io.ReadAll(request.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.requests = append(r.requests, delivery{request.Header, body})
}

// has reports whether an event about the session has arrived with a valid signature.
func (r *receiver) has(signer *standardwebhooks.Webhook, event, session string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, d := range r.requests {
		if body := string(d.body); strings.Contains(body, event) && strings.Contains(body, session) && signer.VerifyIgnoringTimestamp(d.body, d.header) == nil {
			return true
		}
	}
	return false
}

// awaitWebhook waits for an event that is signed with the secret which the previous release gave the bank.
func (t *trial) awaitWebhook(b *bank, event, session string) {
	signer, err := standardwebhooks.NewWebhook(b.webhookSecret)
	must(err)
	t.until("the webhook has got "+event+" for "+session, func() bool { return t.receiver.has(signer, event, session) })
}
