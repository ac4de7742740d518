// Package reader serves the programs at tellers' chip readers (cmd/gatehouse-reader), at the console's address.
//
// A reader's credential opens these routes and no others. They name no session: a program can only relay for the one that its teller
// has asked for in the console, and learns nothing about it.
package reader

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/api/chiprelay"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/verification/counter"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/appliance/web/relayconn"
	"gatehouse/engine/chip/terminal"
	"gatehouse/store/audit"
)

// requestWait is how long a program's call waits for its teller. Load balancers drop a silent connection after 30 seconds or more.
const requestWait = 25 * time.Second

// UnpluggedParameter is set in the query of a program that finds no reader.
const UnpluggedParameter = "unplugged"

// Routes returns the route table. A route without roles takes a pairing code.
func Routes() []access.Route {
	teller := []access.Role{access.Operator}
	return []access.Route{
		{Operation: "redeemPairingCode", Method: http.MethodPost, Path: "/reader/pairing", Audit: audit.UserChange},
		{Operation: "awaitReaderRequest", Method: http.MethodGet, Path: "/reader/request", Roles: teller},
		{Operation: "relayAtCounter", Method: http.MethodGet, Path: "/reader/relay", Roles: teller, Audit: audit.SessionEvidenceAdd, Traits: access.Bulk},
	}
}

// Server handles the requests that the gate has admitted.
type Server struct {
	Staff    *staff.Service
	Sessions *session.Service
	Board    *counter.Board
	Log      *slog.Logger
	Stopping context.Context // is done when the node begins to stop
}

func bearer(r *http.Request) string {
	return strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
}

// Identify sets who to the teller of the program that has sent a request.
func (s *Server) Identify(r *http.Request, who *access.Caller) error {
	teller, err := s.Staff.AuthenticateReader(bearer(r))
	if err != nil {
		return err
	}
	teller.Request = who.Request
	teller.Route = who.Route
	*who = teller
	return nil
}

// Serve responds to a request for one of Routes, or returns why it is refused.
func (s *Server) Serve(w http.ResponseWriter, r *http.Request, c access.Caller, operation string) error {
	switch operation {
	case "redeemPairingCode":
		return s.pair(w, r, c)
	case "awaitReaderRequest":
		return s.await(w, r, c)
	}
	return s.relay(w, r, c)
}

func (s *Server) pair(w http.ResponseWriter, r *http.Request, c access.Caller) error {
	credential, teller, err := s.Staff.PairReader(r.Context(), c, bearer(r))
	if err == nil {
		send(w, chiprelay.Pairing{Credential: credential, Teller: teller})
	}
	return err
}

func (s *Server) await(w http.ResponseWriter, r *http.Request, c access.Caller) error {
	ctx, cancel := context.WithTimeout(r.Context(), requestWait)
	defer cancel()
	defer context.AfterFunc(s.Stopping, cancel)()
	request, err := s.Board.Await(ctx, c, r.URL.Query().Has(UnpluggedParameter))
	if err == nil {
		err = s.Identify(r, &c) // the pairing may have ended meanwhile
	}
	if err == nil {
		send(w, chiprelay.Request{Read: request.IsOpen(), CAN: request.CAN})
	}
	return err
}

func (s *Server) relay(w http.ResponseWriter, r *http.Request, c access.Caller) error {
	attempt, err := s.Board.Begin(r.Context(), c)
	if err != nil {
		return err
	}
	err = relayconn.Serve(w, r, func(ctx context.Context, reading session.ChipReading, relay terminal.Relay) error {
		err := s.read(ctx, c, attempt, reading, relay)
		attempt.End(ctx, relayconn.FailureOf(ctx, err)) // before the program hears of it, and asks whether to read again
		return err
	})

	failure, wasTold := errors.AsType[*chiprelay.Failure](err)
	if err != nil { // the reading may not even have begun
		attempt.End(r.Context(), relayconn.FailureOf(r.Context(), err))
	}
	if !wasTold {
		return err
	}
	if failure.Cause != nil {
		s.Log.Warn("a chip could not be read at a counter", "request", c.Request, "error", failure.Cause)
	}
	return nil
}

// read reads a chip into the session that the teller has named, and then has that verified, as they have asked.
func (s *Server) read(ctx context.Context, c access.Caller, attempt *counter.Attempt, reading session.ChipReading, relay terminal.Relay) error {
	reading.Session = attempt.Session()
	if err := s.Sessions.CheckReach(c, reading.Session, ""); err != nil {
		return err
	}
	tell := reading.Progress
	reading.Progress = func(percent int) {
		tell(percent)
		attempt.Progress(percent)
	}
	if err := s.Sessions.ReadChip(ctx, c, reading, whileWanted{relay, attempt}); err != nil {
		return err
	}

	if err := s.Sessions.SubmitIfComplete(context.WithoutCancel(ctx), c, reading.Session); err != nil { // the teller's page then offers it
		s.Log.Warn("a session could not be submitted after its chip was read", "session", reading.Session, "error", err)
	}
	return nil
}

// whileWanted is a relay that stops once the teller has withdrawn their request.
type whileWanted struct {
	terminal.Relay
	attempt *counter.Attempt
}

func (w whileWanted) Exchange(ctx context.Context, commands [][]byte) ([][]byte, error) {
	if !w.attempt.IsWanted() {
		return nil, chiprelay.Fail(chiprelay.Refused, "the teller no longer asks for this reading")
	}
	return w.Relay.Exchange(ctx, commands)
}

func send(w http.ResponseWriter, answer any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(answer) // a write fails only if the program has disconnected
}
