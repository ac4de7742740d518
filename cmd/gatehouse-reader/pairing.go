package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"gatehouse/appliance/api/chiprelay"
)

// pairingCode matches what the console shows.
var pairingCode = regexp.MustCompile(`^ten_[0-9A-Za-z_-]+$`)

// pairing is the content of the credential's file.
type pairing struct {
	Server string `json:"server"`
	chiprelay.Pairing
}

// loadPairing returns the pairing with a server, or nil. A credential is never sent to another address than the one that issued it.
func loadPairing(file, server string) (*pairing, error) {
	b, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("reading the credential: %w", err)
	}
	var p pairing
	isUsable := json.Unmarshal(b, &p) == nil && p.Server == server && p.Credential != ""
	if !isUsable { // pairing again repairs a damaged file
		return nil, nil
	}
	return &p, nil
}

// save writes the file, which only the computer's present user can read.
func (p *pairing) save(file string) error {
	b, err := json.Marshal(p)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(file), 0o700)
	}
	if err == nil {
		err = os.WriteFile(file, b, 0o600)
	}
	if err != nil {
		return fmt.Errorf("saving the credential: %w", err)
	}
	return nil
}

// pair asks for a pairing code, and redeems it. It returns nil if the teller must try again.
func (p *program) pair(ctx context.Context) (*pairing, error) {
	p.say("In the console, open Your account and choose Pair a reader. Paste the code here, and press Enter:")
	code, err := p.readLine(ctx)
	if err != nil {
		return nil, err
	}
	if !pairingCode.MatchString(code) { // it may be a password, which must not leave the computer
		p.say("This is not a pairing code.")
		return nil, nil
	}

	node, err := p.newClient(code)
	if err != nil {
		return nil, err
	}
	defer node.CloseIdleConnections()
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	answer, err := node.PairReader(ctx)
	if err != nil {
		p.say(err.Error())
		return nil, nil
	}
	paired := &pairing{Server: p.server, Pairing: *answer}
	return paired, paired.save(p.file)
}

// readLine returns the next line of the input. After an error, it must not be called again.
func (p *program) readLine(ctx context.Context) (string, error) {
	lines := make(chan string, 1)
	go func() { // reading a terminal cannot be cancelled
		line, _ := p.in.ReadString('\n') // an error leaves the line empty, or the next one
		lines <- line
	}()
	select {
	case <-ctx.Done():
		return "", ctx.Err()
	case line := <-lines:
		if line == "" {
			return "", errors.New("the reader is not paired: start the program in a terminal, and paste a pairing code")
		}
		return strings.TrimSpace(line), nil
	}
}
