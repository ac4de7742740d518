package service

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/api/chiprelay"
	"gatehouse/appliance/client"
	"gatehouse/appliance/client/relay"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine/chip"
	"gatehouse/engine/chip/simulated"
	"gatehouse/engine/chip/testissuer"
)

const (
	roundTrip       = 50 * time.Millisecond // of a mobile network
	readingsPerKind = 5
	portraitBytes   = 20_000 // ICAO Doc 9303, part 9, expects 15 to 20 KB
)

// Relay times the reading of a chip through a node, over a slow link.
func Relay(ctx context.Context, r *figure.Report, o rig.Options) error {
	r.Declare(figure.Goal("chip_reading_s", "s", 2, "<", 5), figure.Info("chip_reading_short_s", "s", 2))
	if o.LacksProgram(r) {
		return nil
	}
	e, err := rig.OpenEngine(1)
	if err != nil {
		return err
	}
	in, err := rig.MakeInputs(ctx, e)
	if err := errors.Join(err, e.Close()); err != nil {
		return err
	}
	return rig.WithNewNode(ctx, r, o.Program, func(n *rig.Node) error { return timeReadings(ctx, r, n, in) })
}

func timeReadings(ctx context.Context, r *figure.Report, n *rig.Node, in *rig.Inputs) error {
	issuer, err := testissuer.New(testissuer.Options{})
	if err != nil {
		return err
	}
	table := figure.Table{Title: "Time of a reading", Head: []string{"chip", "with extended lengths", "without"}}
	var slowest [2]float64
	for _, kind := range []struct {
		name     string
		document testissuer.Document
	}{
		{"BAC and active authentication", testissuer.Document{}},
		{"PACE and chip authentication", testissuer.Document{PACE: true, Passive: true, ChipAuthentication: true}},
		{"PACE-CAM", testissuer.Document{PACE: true, Passive: true, CAM: true}},
	} {
		kind.document.MRZ = in.Lines
		kind.document.Portrait = append([]byte("\xff\xd8\xff\xe0"), make([]byte, portraitBytes)...)
		files, err := issuer.Issue(kind.document)
		if err != nil {
			return err
		}

		row := []string{kind.name}
		for i, most := range []int{chiprelay.ExtendedAnswer, chiprelay.ShortAnswer} {
			var seconds []float64
			card := &countingCard{files: files}
			for range readingsPerKind {
				took, err := timeReading(ctx, n, in.Evidence.Document, card, most)
				if err != nil {
					return fmt.Errorf("%s: %w", kind.name, err)
				}
				seconds = append(seconds, took.Seconds())
			}
			slowest[i] = max(slowest[i], figure.Median(seconds))
			row = append(row, fmt.Sprintf("%.2f s, %d commands", figure.Median(seconds), card.commands))
		}
		table.Add(row...)
	}
	r.Measure("chip_reading_s", slowest[0])
	r.Measure("chip_reading_short_s", slowest[1])
	r.Table(table)
	return nil
}

// timeReading times one reading into a new session, whose picture the node has not read yet.
func timeReading(ctx context.Context, n *rig.Node, document []byte, card relay.Card, maxAnswer int) (time.Duration, error) {
	s, err := n.Branch.CreateSession(ctx, "", rig.SessionRequest())
	if err != nil {
		return 0, err
	}
	front, err := client.NewPicture(bytes.NewReader(document), int64(len(document)))
	if err != nil {
		return 0, err
	}
	if _, err := n.Branch.PutEvidence(ctx, s.Id, api.SlotDocumentFront, front); err != nil {
		return 0, err
	}
	distant, err := client.New(client.Config{Server: n.Address, CA: n.Certificate, Key: n.Who.Key, Dial: dialSlowly})
	if err != nil {
		return 0, err
	}

	start := time.Now()
	err = relay.Read(ctx, distant, s.Id, card, relay.Options{MaxAnswer: maxAnswer})
	return time.Since(start), err
}

// countingCard is a simulated chip that counts the commands of its last reading.
type countingCard struct {
	files    chip.Files
	chip     *simulated.Chip
	commands int
}

func (c *countingCard) Reset(context.Context) (err error) {
	c.commands = 0
	c.chip, err = simulated.New(c.files, simulated.Options{})
	return err
}

func (c *countingCard) Transmit(_ context.Context, command []byte) ([]byte, error) {
	c.commands++
	return c.chip.Transmit(command), nil
}

// slowConn delivers what is written one round trip later.
type slowConn struct {
	net.Conn
	sent chan struct{} // closed once all earlier writes are delivered
}

func dialSlowly(ctx context.Context, network, address string) (net.Conn, error) {
	time.Sleep(roundTrip) // TCP's handshake
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	c := &slowConn{Conn: conn, sent: make(chan struct{})}
	close(c.sent)
	return c, nil
}

// Write is not safe for concurrent use, which TLS does not need.
func (c *slowConn) Write(b []byte) (int, error) {
	data := slices.Clone(b)
	earlier := c.sent
	sent := make(chan struct{})
	c.sent = sent
	time.AfterFunc(roundTrip, func() {
		defer close(sent)
		<-earlier
		_, _ = c.Conn.Write(data) // the next read fails too
	})
	return len(b), nil
}
