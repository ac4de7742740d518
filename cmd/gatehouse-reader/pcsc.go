package main

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/ElMostafaIdrassi/goscard"

	"gatehouse/appliance/api/chiprelay"
)

var (
	errUnplugged = errors.New("no reader was found: plug it in, and check that the smart card service (pcscd on Linux) is running")
	errNoCard    = errors.New("no document is on the reader")
)

// contactlessATR matches what a reader reports for a contactless card (PC/SC part 3, 3.1.3.2.3). A card in a slot, such as the
// teller's own, is left alone.
var contactlessATR = regexp.MustCompile(`(?i)^3b8.8001`)

// pcscReaders are the readers of the system's smart card service.
type pcscReaders struct {
	name string // a part of the name of the only reader to use; may be empty
}

// loadPCSC loads the system's library. It can be called only once.
func loadPCSC() error {
	if err := goscard.Initialize(goscard.NewDefaultLogger(goscard.LogLevelNone)); err != nil { // it would log every command
		return fmt.Errorf("%w; on Linux, install pcscd and libpcsclite", err)
	}
	return nil
}

// connect implements readers. It calls the service anew each time, because that stops when the last reader is unplugged.
func (r pcscReaders) connect() (_ card, err error) {
	service, _, err := goscard.NewContext(goscard.SCardScopeSystem, nil, nil)
	if err != nil {
		return nil, errUnplugged
	}
	defer func() {
		if err != nil {
			_, _ = service.Release() // the first error says more
		}
	}()
	name, err := r.findCard(&service)
	if err != nil {
		return nil, err
	}

	// No other program may send commands in between. One that holds the card now lets go within moments.
	handle, _, err := service.Connect(name, goscard.SCardShareExclusive, goscard.SCardProtocolT0|goscard.SCardProtocolT1)
	if err != nil {
		return nil, fmt.Errorf("the document on %s cannot be reached; close other programs that use the reader: %w", name, err)
	}
	return &pcscCard{service: service, handle: handle, buffer: make([]byte, chiprelay.ExtendedAnswer+len(statusOK))}, nil
}

// findCard returns the first reader that has a card to read. It sends nothing to any card.
func (r pcscReaders) findCard(service *goscard.Context) (string, error) {
	names, _, err := service.ListReaders(nil)
	if err != nil || len(names) == 0 {
		return "", errUnplugged
	}
	var states []goscard.SCardReaderState
	for _, name := range names {
		if strings.Contains(name, r.name) {
			states = append(states, goscard.SCardReaderState{Reader: name})
		}
	}
	if len(states) == 0 {
		return "", fmt.Errorf("%w; --reader matches none of %q", errUnplugged, names)
	}
	if _, err := service.GetStatusChange(goscard.NewTimeout(0), states); err != nil {
		return "", errUnplugged
	}

	i := slices.IndexFunc(states, func(s goscard.SCardReaderState) bool {
		return s.EventState&goscard.SCardStatePresent != 0 && (r.name != "" || contactlessATR.MatchString(s.Atr))
	})
	if i < 0 {
		return "", errNoCard
	}
	return states[i].Reader, nil
}

// pcscCard is a card that this program alone is connected to.
type pcscCard struct {
	service goscard.Context
	handle  goscard.Card
	buffer  []byte
}

// Reset implements relay.Card. It also makes the card forget any PIN that another program has given it.
func (c *pcscCard) Reset(context.Context) error {
	_, err := c.handle.Reconnect(goscard.SCardShareExclusive, goscard.SCardProtocolT0|goscard.SCardProtocolT1, goscard.SCardResetCard)
	return err
}

// Transmit implements relay.Card. The library's own Transmit has room for a short answer only, and gets a longer one by sending
// the command again, which ends secure messaging. So this is the one call that goes to the system directly.
func (c *pcscCard) Transmit(_ context.Context, command []byte) ([]byte, error) {
	protocol := goscard.SCardIoRequestT1
	if c.handle.ActiveProtocol() == goscard.SCardProtocolT0 {
		protocol = goscard.SCardIoRequestT0
	}
	n, code := transmit(c.handle.SCardHandle(), &protocol, command, c.buffer)
	if code != 0 {
		return nil, fmt.Errorf("the card has not answered: PC/SC error %#x", code)
	}
	return slices.Clone(c.buffer[:n]), nil
}

// Close resets the card, so that no other program finds it open.
func (c *pcscCard) Close() {
	_, _ = c.handle.Disconnect(goscard.SCardResetCard) // both fail only if the card or the service has gone
	_, _ = c.service.Release()
}
