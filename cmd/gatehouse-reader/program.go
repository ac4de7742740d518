package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"
	"unicode"

	"gatehouse/appliance/api/chiprelay"
	"gatehouse/appliance/client"
	"gatehouse/appliance/client/relay"
)

const (
	// maxAnswer is what PC/SC can carry. A reader without extended lengths fails on the first long answer, and gets short ones next.
	maxAnswer = chiprelay.ExtendedAnswer
	// callTimeout is twice as long as a node holds a call that waits for the teller.
	callTimeout = 50 * time.Second
)

// readers are a computer's card readers.
type readers interface {
	// connect returns the card that is on a reader. Errors: errUnplugged, errNoCard, and others that may pass.
	connect() (card, error)
}

type card interface {
	relay.Card
	Close()
}

// program serves one teller.
type program struct {
	server  string
	roots   []byte // PEM
	file    string // has the credential
	readers readers
	in      *bufio.Reader
	out     io.Writer
	pause   time.Duration // between two calls, so that neither a missing card nor a node that is down makes it spin

	isUnplugged bool
	wasCut      bool   // a card has stopped answering in the previous reading
	said        string // the latest message
}

// run pairs the program whenever it is not paired, and serves its teller until ctx is done.
func (p *program) run(ctx context.Context) error {
	if _, err := p.newClient(""); err != nil { // before the teller has fetched a code in vain
		return err
	}
	paired, err := loadPairing(p.file, p.server)
	for err == nil {
		if paired == nil {
			paired, err = p.pair(ctx)
			continue
		}
		if err = p.serve(ctx, paired); isUnpaired(err) {
			p.say("This reader is no longer paired.")
			paired = nil
			err = nil
		}
	}
	return err
}

func (p *program) newClient(credential string) (*client.Client, error) {
	return client.New(client.Config{Server: p.server, CA: p.roots, Key: credential, Version3: true})
}

func isUnpaired(err error) bool {
	refusal, isRefusal := errors.AsType[*client.Problem](err)
	return isRefusal && refusal.Status == http.StatusUnauthorized
}

// serve does what the teller asks. It returns only if ctx is done or the pairing has ended.
func (p *program) serve(ctx context.Context, paired *pairing) error {
	node, err := p.newClient(paired.Credential)
	if err != nil {
		return err
	}
	defer node.CloseIdleConnections()
	ready := fmt.Sprintf("Ready to read for %s. Leave this program running.", paired.Teller)
	p.say(ready)

	for {
		request, err := p.await(ctx, node)
		if err == nil && request.Read {
			err = p.read(ctx, node, request.CAN)
		} else if err == nil {
			p.say(ready)
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if isUnpaired(err) {
			return err
		}
		if err != nil {
			p.say(err.Error())
		}

		select {
		case <-ctx.Done():
		case <-time.After(p.pause):
		}
	}
}

func (p *program) await(ctx context.Context, node *client.Client) (*chiprelay.Request, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	request, err := node.AwaitReaderRequest(ctx, p.isUnplugged)
	if err != nil || !request.Read {
		p.isUnplugged = false // it is known only while the teller asks
		p.wasCut = false
	}
	return request, err
}

// read relays one reading, if a card is there. Whether another follows is for the node to say.
func (p *program) read(ctx context.Context, node *client.Client, can string) error {
	found, err := p.readers.connect()
	p.isUnplugged = errors.Is(err, errUnplugged)
	if err != nil {
		return err
	}
	defer found.Close()
	passport := &passportOnly{Card: found}
	if err := passport.Reset(ctx); err != nil {
		return fmt.Errorf("the document does not answer; put it on the reader again: %w", err)
	}

	conn, err := relay.Dial(ctx, node, "reader", "relay")
	if err != nil {
		return err
	}
	p.say("Reading the chip.")
	options := relay.Options{MaxAnswer: maxAnswer, CAN: can}
	if p.wasCut {
		options.MaxAnswer = chiprelay.ShortAnswer
	}
	err = relay.Serve(ctx, conn, passport, options)
	failure, _ := errors.AsType[*chiprelay.Failure](err)
	p.wasCut = failure != nil && failure.Reason == chiprelay.Interrupted
	if err == nil {
		p.say("The chip was read.")
	}
	return err
}

// say prints a message, unless it has just done so. A node's text cannot control the terminal.
func (p *program) say(message string) {
	if message == p.said {
		return
	}
	p.said = message
	fmt.Fprintln(p.out, strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, message))
}
